// A network-first cache that makes the page work offline after the first visit.
const CACHE = "locklab";
// The build adds the remaining files to this list.
const FILES = ["./"];

self.addEventListener("install", (event) => {
  const cached = caches.open(CACHE).then((cache) => cache.addAll(FILES));
  event.waitUntil(cached.then(() => self.skipWaiting()));
});

self.addEventListener("activate", (event) => event.waitUntil(self.clients.claim()));

self.addEventListener("fetch", (event) => {
  const { method, url } = event.request;
  if (method === "GET" && url.startsWith(self.registration.scope)) event.respondWith(networkFirst(event.request));
});

async function networkFirst(request) {
  const cache = await caches.open(CACHE);
  // The query string does not affect a file's contents.
  const file = new URL(request.url);
  file.search = "";
  try {
    const fresh = await fetch(request);
    if (fresh.ok) await cache.put(file.href, fresh.clone());
    return fresh;
  } catch (error) {
    const cached = (await cache.match(file.href)) ?? (await unreadGuide(cache, file));
    if (cached) return cached;
    throw error;
  }
}

async function unreadGuide(cache, file) {
  const guides = await (await cache.match("./guides.json"))?.json();
  const html = guides?.[file.pathname.split("/").at(-1)];
  return html && new Response(html, { headers: { "Content-Type": "text/html" } });
}
