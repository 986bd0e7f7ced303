// Says why the module could not be loaded. The placeholder that shows it is gone once the application has started.
{
  const isSingleFile = !document.currentScript.src;
  const reason = (error) => {
    if (!globalThis.WebAssembly) return "WebAssembly is turned off in this browser. 此浏览器未启用 WebAssembly。";
    if (location.protocol === "file:" && !isSingleFile) {
      return "This file needs a web server. From disk, open locklab.html. 此文件需要 Web 服务器；从磁盘打开时请使用 locklab.html。";
    }
    if (isSingleFile || error instanceof WebAssembly.CompileError) {
      return "The file is damaged, or this browser is too old. 文件已损坏，或浏览器版本过旧。";
    }
    return "Check the connection, and reload the page. 请检查网络连接并刷新页面。";
  };
  const show = (error) => {
    document.querySelector(".loading progress")?.remove();
    const lines = ["Failed to load the simulator. 模拟器加载失败。", reason(error), error ?? ""];
    document.getElementById("loading-status")?.replaceChildren(lines.join("\n"));
  };
  globalThis.showFailure = show;
  // The main script is missing, cut off or not understood.
  addEventListener("load", () => globalThis.startPage || show());
}
