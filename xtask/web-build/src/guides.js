// In the single file, a link to the story or a guide opens its template in a dialog.
// The application empties the body when it starts.
document.head.append(...document.querySelectorAll("template"));
addEventListener("click", (event) => {
  const [path, fragment] = event.target.closest("a[href]")?.getAttribute("href").split("#") ?? [];
  const guide = path && document.getElementById(path.replace("./", ""));
  let dialog = document.querySelector("dialog");
  if (!guide && (!dialog || path === undefined || path.includes("://"))) return;
  event.preventDefault();
  if (guide) {
    dialog?.remove();
    dialog = document.body.appendChild(document.createElement("dialog"));
    dialog.lang = guide.lang;
    dialog.append(guide.content.cloneNode(true));
    dialog.addEventListener("close", () => dialog.remove());
    dialog.showModal();
  } else if (path) {
    dialog.close();
    if (fragment) location.hash = fragment;
  }
  if (fragment) dialog.querySelector(`#${CSS.escape(decodeURIComponent(fragment))}`)?.scrollIntoView();
});
// The application's shortcuts would take the keys that scroll the guide.
addEventListener("keydown", (event) => document.querySelector("dialog") && event.stopPropagation(), true);
