// In the single file, a link to the story or a guide opens its template in a dialog.
// The templates go into the head, because the application empties the body when it starts.
const guidesReady = fetch(`data:;base64,${document.getElementById("guides").text}`)
  .then(({ body }) => new Response(body.pipeThrough(new DecompressionStream("deflate"))).text())
  .then((templates) => document.head.insertAdjacentHTML("beforeend", templates));
addEventListener("click", async (event) => {
  const [path, fragment] = event.target.closest("a[href]")?.getAttribute("href").split("#") ?? [];
  const isGuide = path?.endsWith(".html") && !path.includes("://");
  let dialog = document.querySelector("dialog");
  if (!isGuide && (!dialog || path === undefined || path.includes("://"))) return;
  event.preventDefault();
  if (isGuide) {
    await guidesReady;
    const guide = document.getElementById(path.replace("./", ""));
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
