// Plays the pictures of the story and the front page. src/components/figure.rs writes the markup, with a few still
// frames for each picture. Between two frames, a picture shows the later one without the parts that have not happened.

// How long the whole time axis takes, and how long a picture rests on each sentence, in milliseconds.
const AXIS_DURATION = 5000;
const REST = 700;
const MICROS_PER_SECOND = 1e6;
const isStill = () => matchMedia("(prefers-reduced-motion: reduce)").matches;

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
    const { dataset, viewBox } = this.box.firstElementChild;
    for (const measure of ["left", "width"]) {
      const share = `${(100 * dataset[measure]) / viewBox.baseVal.width}%`;
      this.box.parentElement.style.setProperty(`--${this.box.className}-${measure}`, share);
    }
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

// The front page's picture, which has one frame.
customElements.define(
  "front-picture",
  class extends Picture {
    goal = 0;

    // The application may add the children after the element.
    connectedCallback() {
      queueMicrotask(() => {
        super.connectedCallback();
        if (isStill() || this.dataset.plays !== "true") return this.show(0);
        this.show(0, 0);
        this.play();
      });
    }

    disconnectedCallback() {
      this.pause();
    }

    frameAt() {
      return 0;
    }
  },
);
