// Hides the story's answers, and steps through its pictures. src/components/story writes the markup.
// A custom element also comes to life in the dialog of the single file.
class StoryRun extends HTMLElement {
  connectedCallback() {
    this.texts = [...this.querySelectorAll(".frame")];
    if (this.texts.length === 1) return;
    this.drawings = [...this.querySelectorAll("figure > div")].map((box) => ({ box, frames: StoryRun.frames(box) }));
    this.last = this.texts.length - 1;
    // The last frame that gives no answer away.
    this.asked = this.querySelector(".quiz") ? this.querySelectorAll(".setup .frame").length - 1 : this.last;
    this.key = `locklab.story.${this.closest("section").id}`;
    this.show(StoryRun.stored(() => sessionStorage[this.key]) ? this.last : this.asked);
    this.addEventListener("click", ({ target }) => this.press(target.closest("button, li.frame")));
  }

  // Returns the lines of each frame. The box holds the last one, and each delta gives the frame before.
  static frames(box) {
    const frames = [box.innerHTML.split("\n")];
    for (const delta of JSON.parse(box.nextElementSibling.text)) {
      frames.unshift(delta.flatMap((piece) => (Array.isArray(piece) ? frames[0].slice(...piece) : piece)));
    }
    return frames;
  }

  // A browser may refuse its storage. The story then only forgets the answers and the theme.
  static stored(access) {
    try {
      return access();
    } catch {
      return null;
    }
  }

  press(control) {
    if (control?.matches(".guess, .reveal")) {
      if (control.matches(".guess") && !this.matches(".is-revealed")) control.ariaPressed = "true";
      this.show(this.last);
      const ending = this.querySelector(".ending");
      ending.focus({ preventScroll: true });
      ending.scrollIntoView({ block: "nearest" });
    } else if (control) {
      this.show(control.dataset.step ? this.index + Number(control.dataset.step) : this.texts.indexOf(control));
      this.texts[this.index].classList.add("is-current");
      // On a phone, the sentence may be off the screen.
      const caption = document.createElement("span");
      caption.textContent = this.texts[this.index].textContent;
      this.querySelector("output").append(" ", caption);
    }
  }

  show(index) {
    this.index = Math.max(0, Math.min(this.last, index));
    this.draw(this.index);
    if (this.index > this.asked) {
      this.classList.add("is-revealed");
      StoryRun.stored(() => (sessionStorage[this.key] = "revealed"));
    }
    this.querySelector(".is-current")?.classList.remove("is-current");
    this.querySelector("output").textContent = `${this.index + 1} / ${this.last + 1}`;
    const [back, next] = this.querySelectorAll("[data-step]");
    [back.ariaDisabled, next.ariaDisabled] = [this.index === 0, this.index === this.last];
  }

  draw(index) {
    for (const { box, frames } of this.drawings) box.innerHTML = frames[index].join("\n");
  }
}

customElements.define("story-run", StoryRun);

{
  const forEachQuestion = (act) => document.querySelectorAll("story-run:has(.quiz)").forEach(act);
  addEventListener("click", ({ target }) => {
    if (target.matches(".reveal-all")) forEachQuestion((run) => run.show(run.last));
    if (target.matches(".print-story")) print();
  });
  addEventListener("beforeprint", () => forEachQuestion((run) => run.draw(run.asked)));
  addEventListener("afterprint", () => forEachQuestion((run) => run.draw(run.index)));
  const theme = StoryRun.stored(() => JSON.parse(localStorage["locklab.theme"]));
  if (theme && document.querySelector(".article")) document.documentElement.classList.add(theme);
}
