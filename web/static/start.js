// Loads the wasm module. This is a separate file because the content security policy forbids inline scripts.
import start from "./locklab.js";

await start();
// Offline support is optional, so registration errors are ignored.
navigator.serviceWorker?.register("./sw.js").catch(() => {});
