//! Counterexample search.

use locklab_e2e::{Appearance, By, visit};

#[test]
fn a_counterexample_opens_as_a_timeline_and_a_long_search_can_be_stopped() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.select_scenario("expiry/short-pause").await?;
        page.click(".find-failure").await?;
        assert!(page.text_of(".search .conditions").await?.contains("is paused for"));
        assert_eq!(page.find_all(By::Css(".open-counterexample")).await?.len(), 1);
        assert!(page.find_all(By::Css(".verdict.verdict-ok")).await?.is_empty());
        page.click("a.open-counterexample[data-property=no-lost-update]").await?;
        page.element(".verdict.verdict-error").await?;
        assert!(page.text_of(".cause").await?.contains("The resource has no fencing check"));
        assert!(page.find_all(By::Css(".notice")).await?.is_empty(), "the replay reproduces the counterexample");

        page.select_scenario("redlock/majority-restarts").await?;
        page.click(".find-failure").await?;
        page.click(".search-progress .stop").await?;
        assert!(page.find_all(By::Css(".search-progress")).await?.is_empty());
        page.ensure_clean_console().await
    })
}
