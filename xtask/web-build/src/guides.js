// In the single file, a link to the story or a guide opens its template in a dialog.
// The templates go into the head, because the application empties the body when it starts.
const guidesReady = fetch(`data:;base64,${document.getElementById("guides").text}`)
  .then(({ body }) => new Response(body.pipeThrough(new DecompressionStream("deflate"))).text())
  .then((templates) => document.head.insertAdjacentHTML("beforeend", templates));

// The fragment belongs to the application, so the query names the open guide and its section: `?guide=story.html%23v4`.
const openGuide = () => new URLSearchParams(location.search).get("guide")?.split("#") ?? [];

function urlWithGuide(guide) {
  const url = new URL(location);
  url.searchParams.delete("guide");
  if (guide) url.searchParams.set("guide", guide);
  return url;
}

async function showGuide() {
  await guidesReady;
  const [name, section] = openGuide();
  const guide = document.getElementById(name);
  document.querySelector("dialog")?.remove();
  if (!guide?.content) return;
  const dialog = document.body.appendChild(document.createElement("dialog"));
  dialog.lang = guide.lang;
  dialog.append(guide.content.cloneNode(true));
  dialog.addEventListener("close", () => goToGuide(null));
  dialog.showModal();
  if (section) dialog.querySelector(`#${CSS.escape(decodeURIComponent(section))}`)?.scrollIntoView();
}

function goToGuide(guide) {
  history.pushState(history.state, "", urlWithGuide(guide));
  showGuide();
}

addEventListener("click", (event) => {
  const link = event.target.closest("a[href]");
  const [path, fragment = ""] = link?.getAttribute("href").replace("./", "").split("#") ?? [];
  const isGuide = path?.endsWith(".html");
  if (!link || path.includes("://") || (!isGuide && !link.closest("dialog"))) return;
  event.preventDefault();
  if (isGuide || link.matches("[href^='#']")) return goToGuide(`${path || openGuide()[0]}#${fragment}`);
  // A link to the application. Back returns to the section that has it.
  history.replaceState(history.state, "", urlWithGuide(`${openGuide()[0]}#${link.closest("section")?.id ?? ""}`));
  goToGuide(null);
  const language = new URLSearchParams(path).get("lang");
  const query = language && language !== document.documentElement.lang ? path : "";
  location.replace(query + (fragment ? `#${fragment}` : location.hash));
});
addEventListener("popstate", showGuide);
// A browser restores the scroll position of the window, but not that of a dialog. It may also refuse its storage.
addEventListener("pagehide", () => {
  try {
    sessionStorage["locklab.place"] = JSON.stringify([location.search, document.querySelector("dialog")?.scrollTop]);
  } catch {}
});
addEventListener("locklab-started", async () => {
  await showGuide();
  try {
    const [query, top] = JSON.parse(sessionStorage["locklab.place"]);
    if (query === location.search) document.querySelector("dialog")?.scrollTo({ top });
  } catch {}
});
// The application's shortcuts would take the keys that scroll the guide.
addEventListener("keydown", (event) => document.querySelector("dialog") && event.stopPropagation(), true);
