//! The tests share one Chromium, but none of them sees what another has left.

use std::fs;

use locklab_e2e::{Appearance, StaticServer, with_browser};

#[test]
fn each_test_starts_with_one_tab_empty_storage_and_an_empty_log() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("empty.html");
    fs::write(&file, "<!doctype html>")?;
    let urls = [format!("{}story.html", StaticServer::start("/")?.url()), format!("file://{}", file.display())];
    for _test in 0..2 {
        with_browser(Appearance::default(), async |browser| {
            let driver = browser.driver();
            assert_eq!(driver.windows().await?.len(), 1);
            assert_eq!(browser.console_errors().await?, Vec::<String>::new());
            for url in &urls {
                driver.goto(url).await?;
                let found = "return [localStorage.left, sessionStorage.left, !navigator.onLine].filter(Boolean).length";
                assert_eq!(driver.execute(found, vec![]).await?.convert::<u8>()?, 0, "{url}");
                driver.execute("localStorage.left = sessionStorage.left = 'x'; console.error('x')", vec![]).await?;
            }
            driver.new_tab().await?;
            browser.go_offline().await
        })?;
    }
    Ok(())
}
