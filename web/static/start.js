// Loads the wasm module. This is a separate file because the content security policy forbids inline scripts.
import start from "./locklab.js";

try {
  await start();
} catch (error) {
  // Workers load this file too, and have no document.
  const status = globalThis.document?.getElementById("loading-status");
  status?.previousElementSibling.remove();
  status?.replaceChildren("Failed to load the simulator; please reload the page. 模拟器加载失败，请刷新页面。");
  throw error;
}
globalThis.requestAnimationFrame?.(() => setTimeout(() => performance.mark("first-timeline")));
// Offline support is optional, so registration errors are ignored.
navigator.serviceWorker?.register("./sw.js").catch(() => {});
