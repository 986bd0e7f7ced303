use expect_test::expect_file;
use locklab_core::i18n::Language;
use locklab_web::{Action, State, TOUR_ROUTE};

use crate::render;

/// Renders the tour's first screen down to its pictures, whose size only the browser knows.
fn template(language: Language) -> String {
    let state = State::new(language).apply(Action::Navigate(TOUR_ROUTE.to_owned()));
    let route = state.route().expect("a slide has a route");
    // The links to the workbench would change with every change to the run's history.
    let run_route = state.run_route().expect("a slide has a run");
    let html = render(state).replace(&run_route, "file").replace("<button ", "<button inert ");
    let (text, _) = html.split_once("</section></div>").expect("the narrator ends the card of the lesson's text");
    let tag = language.tag();
    format!(
        "<template id=\"first-slide-{tag}\" lang=\"{tag}\" data-route=\"{route}\">\
         {text}</section></div></main></template>"
    )
}

#[test]
fn the_static_page_has_the_first_slide_as_the_application_renders_it() {
    let file = expect_file!["../../static/index.html"];
    let page = file.data();
    let (before, _) = page.split_once("<template").expect("the page has templates");
    let (_, after) = page.rsplit_once("</template>").expect("the page has templates");
    file.assert_eq(&format!("{before}{}{after}", Language::ALL.map(template).join("\n    ")));
}
