// Plays the story's pictures. src/components/story writes the markup, with a few still frames for each picture.
// Between two frames, a picture shows the later one without the parts that have not happened yet.
// The runs are custom elements, so that they also come to life in the dialog of the single file.
{
  // How long the whole time axis takes, and how long a picture rests on each sentence, in milliseconds.
  const AXIS_DURATION = 5000;
  const REST = 700;
  // How much faster a picture plays for a reader who is scrolling away from it.
  const HURRY = 2;
  const MICROS_PER_SECOND = 1e6;
  const isStill = () => matchMedia("(prefers-reduced-motion: reduce)").matches;

  // A browser may refuse its storage. The story then only forgets the answers and the theme.
  const stored = (access) => {
    try {
      return access();
    } catch {
      return null;
    }
  };

  // The frames of one picture at one width. Times are in microseconds, and `until` is the end of the axis.
  class Drawing {
    // The box holds the lines of the last frame, and each delta after it gives those of the frame before.
    constructor(box, until) {
      Object.assign(this, { box, until, frames: [box.innerHTML.split("\n")] });
      for (const delta of JSON.parse(box.nextElementSibling.text)) {
        this.frames.unshift(delta.flatMap((piece) => (Array.isArray(piece) ? this.frames[0].slice(...piece) : piece)));
      }
    }

    // Shows a frame up to `time`, or all of it.
    show(index, time = Infinity) {
      if (index !== this.index) this.load(index);
      const { dataset, viewBox } = this.box.firstElementChild;
      const edge = Number(dataset.left) + (dataset.width * time) / this.until;
      this.clip.setAttribute("width", Math.min(edge, viewBox.baseVal.width));
      for (const part of this.parts) part.classList.toggle("later", Number(part.dataset.at) > time);
    }

    load(index) {
      this.index = index;
      this.box.innerHTML = this.frames[index].join("\n");
      const [definitions, id] = [this.box.querySelector("defs"), `${this.box.querySelector("title").id}-past`];
      definitions.insertAdjacentHTML("beforeend", `<clipPath id="${id}"><rect height="100%"/></clipPath>`);
      for (const part of this.box.querySelectorAll(".growing")) part.setAttribute("clip-path", `url(#${id})`);
      this.clip = definitions.lastChild.firstChild;
      this.parts = this.box.querySelectorAll("[data-at]");
    }
  }

  // A picture with its controls. It is at `time`, on its way to the frame `index`, whose time is `stops[index]`.
  // A subclass says which frame a time belongs to (`frameAt`), and at which one playing ends (`goal`).
  class Picture extends HTMLElement {
    connectedCallback() {
      this.figure = this.querySelector("figure");
      this.slider = this.figure.querySelector("input");
      this.stops = JSON.parse(this.figure.dataset.stops);
      [this.last, this.until] = [this.stops.length - 1, this.stops.at(-1)];
      this.drawings = [...this.querySelectorAll(".laptop, .phone")].map((box) => new Drawing(box, this.until));
      this.slider.addEventListener("input", () => this.scrub(Math.min(this.slider.valueAsNumber, this.until)));
      this.figure.querySelector("button").addEventListener("click", () => this.toggle());
    }

    // Rewinds the picture, and plays it when its middle is clear of the bottom quarter of the screen.
    playInView() {
      this.show(this.frameAt(0), 0);
      const onChange = (entries) => entries.at(-1).intersectionRatio >= 0.5 && this.play();
      this.observer = new IntersectionObserver(onChange, { threshold: 0.5, rootMargin: "0px 0px -25%" });
      this.observer.observe(this.figure);
    }

    toggle() {
      if (this.matches(".is-playing")) return this.pause();
      if (this.time === this.until) this.show(this.frameAt(0), 0);
      this.play();
    }

    scrub(time) {
      this.pause();
      this.show(this.frameAt(time), time);
    }

    play(speed = 1) {
      this.pause();
      this.classList.add("is-playing");
      let [before, rest] = [performance.now(), 0];
      const tick = (now) => {
        const elapsed = Math.max(0, now - before) * speed;
        [before, rest] = [now, rest - elapsed];
        if (rest <= 0) {
          this.advance((this.until * elapsed) / AXIS_DURATION);
          if (this.isAtStop && this.index >= this.goal) return this.pause();
          if (this.isAtStop) rest = REST;
        }
        this.request = requestAnimationFrame(tick);
      };
      this.request = requestAnimationFrame(tick);
    }

    pause() {
      this.observer?.disconnect();
      cancelAnimationFrame(this.request);
      this.classList.remove("is-playing");
    }

    get isAtStop() {
      return this.time === this.stops[this.index];
    }

    advance(span) {
      const index = this.isAtStop && this.index < this.goal ? this.index + 1 : this.index;
      this.show(index, Math.min(this.time + span, this.stops[index]));
    }

    show(index, time = this.stops[index]) {
      [this.index, this.time] = [index, time];
      for (const drawing of this.drawings) drawing.show(index, this.isAtStop ? Infinity : time);
      this.slider.value = time;
      this.slider.ariaValueText = `${(time / MICROS_PER_SECOND).toFixed(1)} s`;
    }
  }

  // The first picture. Its frames are whole runs, one for each second of the pause.
  class Opening extends Picture {
    connectedCallback() {
      super.connectedCallback();
      const pause = this.querySelector(".pause input");
      pause.addEventListener("input", () => this.choose(pause.valueAsNumber));
      this.choose(pause.valueAsNumber);
      if (!isStill()) this.playInView();
    }

    choose(seconds) {
      this.goal = seconds;
      this.scrub(this.until);
      const outcomes = this.querySelectorAll(".outcomes > p");
      outcomes.forEach((outcome, index) => (outcome.hidden = index !== seconds));
      const { pause, timeline } = outcomes[seconds].dataset;
      this.querySelector("output").value = this.querySelector(".pause input").ariaValueText = pause;
      this.figure.querySelector("a").href = timeline;
    }

    frameAt() {
      return this.goal;
    }

    get printed() {
      return this.goal;
    }
  }

  // A run with a sentence for each frame. If it has a question, it waits there until the answer is revealed.
  class Run extends Picture {
    connectedCallback() {
      super.connectedCallback();
      this.texts = [...this.querySelectorAll(".frame")];
      this.quiz = this.querySelector(".quiz");
      // The last frame that gives no answer away.
      this.asked = this.quiz ? this.querySelectorAll(".lead-up .frame").length - 1 : this.last;
      this.key = `locklab.story.${this.closest("section").id}`;
      this.addEventListener("click", ({ target }) => this.press(target.closest(".guess, li.frame")));
      this.querySelector(".ending").addEventListener("focusin", () => this.goOn());
      if (isStill() || (this.quiz && stored(() => sessionStorage[this.key]))) this.show(this.last);
      else this.playInView();
    }

    get isAsking() {
      return this.quiz && !this.matches(".is-revealed");
    }

    get goal() {
      return this.isAsking ? this.asked : this.last;
    }

    get printed() {
      return this.asked;
    }

    frameAt(time) {
      return time === this.until ? this.last : this.stops.findIndex((stop) => stop >= time);
    }

    press(control) {
      if (control?.matches("li")) {
        this.pause();
        this.show(this.texts.indexOf(control));
      } else if (control && this.isAsking) {
        control.ariaPressed = "true";
        this.goOn();
        this.querySelector(".ending").focus({ preventScroll: true });
        // Below the picture, the whole answer would push the question out of sight.
        const shown = this.isSideBySide ? this : this.querySelector(".ending .frame");
        shown.scrollIntoView({ block: "nearest", behavior: "smooth" });
      }
    }

    toggle() {
      if (this.index === this.asked && this.isAtStop) this.reveal();
      super.toggle();
    }

    // A picture that starts to leave the screen skips to its end, so that nobody misses the result.
    onScroll(isAtEnd) {
      if (!this.isAsking && !this.matches(".is-playing")) return;
      const picture = this.figure.getBoundingClientRect();
      // On a low screen, the picture is not pinned, and leaves before its question has been read.
      const isLeaving = (this.isAsking ? this.quiz.getBoundingClientRect() : picture).top < -1;
      if (isLeaving) this.scrub(this.until);
      else if (this.isAsking && (isAtEnd || this.isQuestionPassed(picture))) this.goOn(HURRY);
    }

    // The reader has scrolled on once the question is well past the middle of the screen, or at the picture above it.
    isQuestionPassed(picture) {
      return this.quiz.getBoundingClientRect().top <= (this.isSideBySide ? innerHeight * 0.4 : picture.bottom + 24);
    }

    get isSideBySide() {
      return this.quiz.getBoundingClientRect().right <= this.figure.getBoundingClientRect().left;
    }

    goOn(speed) {
      if (!this.isAsking) return;
      this.reveal();
      this.play(speed);
    }

    reveal() {
      if (!this.isAsking) return;
      this.classList.add("is-revealed");
      stored(() => (sessionStorage[this.key] = "revealed"));
    }

    show(index, time) {
      super.show(index, time);
      if (index > this.asked) this.reveal();
      this.texts.forEach((text, at) => text.classList.toggle("is-current", at === index && at < this.last));
    }
  }

  customElements.define("story-opening", Opening);
  customElements.define("story-run", Run);

  const pictures = () => document.querySelectorAll("story-opening, story-run");
  // The story scrolls in the window, or in the dialog of the single file.
  const onScroll = ({ target }) => {
    const { scrollTop, clientHeight, scrollHeight } = target.scrollingElement ?? target;
    for (const run of target.querySelectorAll("story-run")) run.onScroll(scrollTop + clientHeight >= scrollHeight - 1);
  };
  addEventListener("scroll", onScroll, { capture: true, passive: true });
  addEventListener("click", ({ target }) => target.matches(".print-story") && print());
  addEventListener("beforeprint", () => {
    for (const picture of pictures()) {
      if (picture.matches(".is-playing")) picture.pause();
      picture.drawings.forEach((drawing) => drawing.show(picture.printed));
    }
  });
  addEventListener("afterprint", () => pictures().forEach((picture) => picture.show(picture.index, picture.time)));

  // The rest is for the story as a page of its own.
  if (document.querySelector(".article")) {
    const theme = stored(() => JSON.parse(localStorage["locklab.theme"]));
    if (theme) document.documentElement.classList.add(theme);
    // The levels and timelines then find the module in the browser's cache. The story works without it.
    const prefetch = () => fetch("./locklab_bg.wasm", { priority: "low" }).then((response) => response.blob());
    if (!navigator.connection?.saveData) addEventListener("load", () => prefetch().catch(() => {}));
  }
}
