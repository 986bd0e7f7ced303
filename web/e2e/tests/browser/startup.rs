use locklab_e2e::{By, ElementQueryable, FolderServer, Language, Look, Size, browse, visit};

#[test]
fn the_page_opens_and_the_browser_has_nothing_to_complain_about() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        assert_eq!(page.text_of("h1").await?, "Locklab");
        page.ensure_no_complaints().await
    })
}

#[test]
fn the_page_opens_in_the_language_of_its_reader() -> anyhow::Result<()> {
    visit(Look { language: Language::Chinese, ..Look::default() }, async |page| {
        assert_eq!(page.title().await?, "停顿比租约更长 · Locklab");
        assert_eq!(page.element("html").await?.attr("lang").await?.as_deref(), Some("zh"));
        Ok(())
    })
}

#[test]
fn a_switch_of_language_is_kept_and_an_address_that_asks_for_one_wins() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.click("button.language").await?;
        page.query(By::Css("html[lang=zh]")).first().await?;
        page.go("").await?;
        assert_eq!(page.text_of("button.language").await?, "English");
        page.go("?lang=en").await?;
        assert_eq!(page.text_of("button.language").await?, "中文");
        Ok(())
    })
}

#[test]
fn the_document_is_called_after_what_is_open() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        assert_eq!(page.title().await?, "A pause outlives the lease · Locklab");
        page.click(".views a[href='#matrix']").await?;
        page.query(By::Css(".sheet")).first().await?;
        assert_eq!(page.title().await?, "Matrix · Locklab");
        page.ensure_no_complaints().await
    })
}

#[test]
fn the_list_of_scenarios_opens_with_its_search_and_closes_with_escape() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.click("button.browse-button").await?;
        page.query(By::Css(".topics")).first().await?;
        let search = page.active_element().await?;
        assert_eq!(search.attr("type").await?.as_deref(), Some("search"));
        search.send_keys("etcd\u{e00c}").await?;
        page.query(By::Css("button.browse-button[aria-expanded=false]")).first().await?;
        page.ensure_no_complaints().await
    })
}

#[test]
fn a_link_leads_where_it_says_though_the_page_writes_its_address_meanwhile() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        let both = "const was = location.hash; document.querySelector(\".views a[href='#lessons']\").click(); \
                    history.replaceState(null, '', was === '' ? '#' : was);";
        page.execute(both, vec![]).await?;
        page.query(By::Css(".course")).first().await?;
        assert_eq!(page.current_url().await?.fragment(), Some("lessons"));
        Ok(())
    })
}

#[test]
fn the_first_screen_says_what_broke_and_where_to_begin() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        let below = async |selector: &str| -> anyhow::Result<i64> {
            let script = format!(
                "return Math.ceil(document.querySelector('{selector}').getBoundingClientRect().bottom - innerHeight)"
            );
            Ok(page.execute(script, vec![]).await?.convert()?)
        };
        for look in Look::all() {
            page.browser().take_on(look).await?;
            page.go(&format!("?lang={}", look.language.tag())).await?;
            page.element(".stage svg").await?;
            let begins = if look.size == Size::Phone { ".breaks" } else { ".control.play" };
            let excess = below(begins).await?;
            assert!(excess <= 0, "{begins} ends {excess} pixels below the first screen, {}", look.name());
        }
        let lead = page.text_of(".how-to-read").await?;
        assert!(lead.contains('▶'), "{lead}");
        page.ensure_no_complaints().await
    })
}

#[test]
fn the_head_of_the_page_is_low_in_a_window_of_any_width() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        for language in ["en", "zh"] {
            page.go(&format!("?lang={language}")).await?;
            for (width, most) in [(360, 120), (650, 120), (700, 120), (750, 70), (1_000, 70), (1_280, 70)] {
                page.browser().narrow(width).await?;
                page.ensure_it_fits().await?;
                let height = "return document.querySelector('.masthead').offsetHeight";
                let height: i64 = page.execute(height, vec![]).await?.convert()?;
                assert!(height <= most, "{height} pixels at a width of {width}, {language}");
            }
        }
        page.ensure_no_complaints().await
    })
}

#[test]
fn the_page_fits_every_window() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        for look in Look::all() {
            page.browser().take_on(look).await?;
            page.go(&format!("?lang={}", look.language.tag())).await?;
            page.ensure_it_fits().await?;
            page.picture(&format!("opening-{}", look.name())).await?;
        }
        page.ensure_no_complaints().await
    })
}

#[test]
fn the_page_works_under_any_path_of_any_server() -> anyhow::Result<()> {
    let server = FolderServer::start("/tools/locklab/")?;
    browse(Look::default(), async |browser| {
        browser.driver().goto(server.url()).await?;
        let heading = browser.driver().query(By::Css("h1")).first().await?;
        assert_eq!(heading.text().await?, "Locklab");
        assert_eq!(browser.complaints().await?, Vec::<String>::new());
        Ok(())
    })
}
