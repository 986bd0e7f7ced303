//! Hit testing and direct DOM updates for the timeline, whose SVG is too large to re-render on every frame.
//!
//! The plot is the part of the SVG beside the lane names. The cursor is the vertical line at the playback position.

use gloo::events::EventListener;
use gloo::utils::document;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, MouseEvent, PointerEvent, SvgElement, WheelEvent};

use super::{event_target, listen};
use crate::state::TRACK_LENGTH;

/// The least distance between a tooltip and the sides of its parent, in pixels.
const TOOLTIP_MARGIN: i64 = 4;

/// The distance between a point and a tooltip above or below it, in pixels.
const GAP_ABOVE: i64 = 16;
const GAP_BELOW: i64 = 20;

/// The size of a wheel step that the browser reports in lines instead of pixels.
const PIXELS_PER_LINE: f64 = 16.0;

/// Scales the timelines in `frame` to `percent` of their size.
pub fn set_zoom(frame: &HtmlElement, percent: u32) {
    let _ = frame.style().set_property("--zoom", &format!("{percent}%"));
}

/// Moves the cursor to `x` pixels from the plot's left edge and highlights the element with the given id.
pub fn show_cursor(container: &Element, x: i64, id: Option<&str>) {
    let Some(cursor) = overlay_cursor(container) else { return };
    translate(&cursor, x);
    let _ = cursor.class_list().add_1("shown");
    // The highlight ("glow") is a copy of the element, inserted into the overlay just before the cursor.
    if let Some(previous_glow) = cursor.previous_element_sibling() {
        previous_glow.remove();
    }
    let copy = find(container, id).and_then(|element| element.clone_node_with_deep(true).ok());
    if let Some(glow) = copy.and_then(|copy| copy.dyn_into::<Element>().ok()) {
        let _ = glow.remove_attribute("id");
        let _ = glow.class_list().add_1("glow");
        let _ = cursor.before_with_node_1(&glow);
    }
}

/// Returns the cursor, after moving it from a newly rendered SVG to an overlay, where it moves without a repaint.
fn overlay_cursor(container: &Element) -> Option<Element> {
    let overlay = container.query_selector("svg.cursor-overlay").ok()??;
    if let Some(group) = container.query_selector("svg[role=img] > .cursor-group").ok()? {
        let svg = group.parent_element()?;
        for name in ["class", "viewBox", "width", "height"] {
            overlay.set_attribute(name, &svg.get_attribute(name)?).ok()?;
        }
        overlay.class_list().add_1("cursor-overlay").ok()?;
        overlay.replace_children_with_node_1(&group);
    }
    overlay.query_selector(".cursor").ok()?
}

/// Marks the element whose tooltip is pinned open, and unmarks all others.
pub fn mark_pinned(container: &Element, id: Option<&str>) {
    while let Ok(Some(previous)) = container.query_selector(".element.pinned") {
        let _ = previous.class_list().remove_1("pinned");
    }
    if let Some(element) = find(container, id) {
        let _ = element.class_list().add_1("pinned");
    }
}

/// Offsets the plot by `x` pixels from its rendered position.
pub fn pan(container: &Element, x: i64) {
    let Ok(groups) = container.query_selector_all(".moving") else { return };
    for group in (0..groups.length()).filter_map(|index| groups.item(index)?.dyn_into().ok()) {
        translate(&group, x);
    }
}

/// Returns the pointer position relative to `element`, corrected for CSS zoom.
pub fn pointer_position(element: &Element, event: &MouseEvent) -> (i64, i64) {
    // WebKit divides the rectangle of a zoomed element by its zoom. The parent is as wide, and is not zoomed.
    let own = element.get_bounding_client_rect();
    let parent = element.parent_element().map_or_else(|| own.clone(), |parent| parent.get_bounding_client_rect());
    let top = own.top() * parent.width() / own.width().max(1.0);
    let scale = f64::from(element.client_width()) / parent.width().max(1.0);
    let offset = |position: i32, origin: f64| ((f64::from(position) - origin.floor()) * scale) as i64;
    (offset(event.client_x(), parent.left()), offset(event.client_y(), top))
}

/// Returns the id of the topmost timeline element or lane under the pointer, regardless of pointer capture.
pub fn id_under(event: &PointerEvent) -> Option<String> {
    let hits = document().elements_from_point(event.client_x() as f32, event.client_y() as f32);
    hits.iter().find_map(|hit| Some(hit.dyn_into::<Element>().ok()?.closest(".element[id], .lane[id]").ok()??.id()))
}

/// Returns the `data-handle` of the element on which an event began.
pub fn handle_under(event: &PointerEvent) -> Option<String> {
    event_target::<Element>(event)?.get_attribute("data-handle")
}

/// Returns whether the pointer is over a tooltip.
pub fn is_on_tooltip(event: &PointerEvent) -> bool {
    event_target::<Element>(event).is_some_and(|target| matches!(target.closest(".tooltip"), Ok(Some(_))))
}

/// Routes the pointer's events to `element` until it is released.
pub fn capture_pointer(element: &Element, event: &PointerEvent) {
    let _ = element.set_pointer_capture(event.pointer_id());
}

/// Positions a tooltip above a point in its parent, or below the point if it does not fit.
pub fn position_tooltip(tooltip: &HtmlElement, x: i64, y: i64) {
    let Some(parent) = tooltip.parent_element() else { return };
    let (width, height) = (i64::from(tooltip.offset_width()), i64::from(tooltip.offset_height()));
    let max_left = (i64::from(parent.client_width()) - width - TOOLTIP_MARGIN).max(TOOLTIP_MARGIN);
    let left = (x - width / 2).clamp(TOOLTIP_MARGIN, max_left);
    let top_if_above = y - height - GAP_ABOVE;
    let top = if top_if_above > 2 * TOOLTIP_MARGIN { top_if_above } else { y + GAP_BELOW };
    let _ = tooltip.style().set_property("transform", &format!("translate({left}px, {top}px)"));
    let _ = tooltip.class_list().add_1("positioned");
}

/// Aligns the time slider with the plot, and marks the visible range on it.
///
/// The timeline's `total` width and the plot's `left` and `width` are in pixels. The range is in track units,
/// of which the whole time axis has `TRACK_LENGTH`.
pub fn align_slider(total: u32, left: i64, width: i64, (from, length): (i64, i64)) {
    let slider = document().query_selector(".time-slider").ok().flatten();
    let percent_of_width = |pixels: i64| format!("{}%", pixels as f64 * 100.0 / f64::from(total.max(1)));
    let Some(slider) = slider.and_then(|slider| slider.dyn_into::<HtmlElement>().ok()) else { return };
    let percent_of_track = |units: i64| format!("{}%", units as f64 * 100.0 / f64::from(TRACK_LENGTH));
    // The content security policy forbids `style` attributes but allows this API. The variables are set on the slider,
    // because setting them on an ancestor would restyle the whole SVG.
    let style = slider.style();
    let _ = style.set_property("--plot-left", &percent_of_width(left));
    let _ = style.set_property("--plot-width", &percent_of_width(width));
    let _ = style.set_property("--visible-from", &percent_of_track(from));
    let _ = style.set_property("--visible-until", &percent_of_track(from + length));
}

/// Calls `handler` with the pointer's x position, the wheel delta in pixels and whether Ctrl is pressed.
/// If `handler` returns `true`, the page does not scroll.
pub fn on_wheel(element: &Element, handler: impl Fn(i64, (i64, i64), bool) -> bool + 'static) -> EventListener {
    let container = element.clone();
    listen(element, "wheel", move |event: &WheelEvent| {
        let (x, _) = pointer_position(&container, event);
        let scale = if event.delta_mode() == WheelEvent::DOM_DELTA_PIXEL { 1.0 } else { PIXELS_PER_LINE };
        let (dx, dy) = ((event.delta_x() * scale) as i64, (event.delta_y() * scale) as i64);
        // Not all browsers report Shift+wheel as horizontal.
        let delta = if event.shift_key() && dx == 0 { (dy, 0) } else { (dx, dy) };
        if handler(x, delta, event.ctrl_key() || event.meta_key()) {
            event.prevent_default();
        }
    })
}

fn find(container: &Element, id: Option<&str>) -> Option<Element> {
    document().get_element_by_id(id?).filter(|element| container.contains(Some(element)))
}

fn translate(element: &Element, x: i64) {
    if let Some(element) = element.dyn_ref::<SvgElement>() {
        let _ = element.style().set_property("transform", &format!("translateX({x}px)"));
    }
}
