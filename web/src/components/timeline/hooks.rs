//! Hooks for a timeline's pointer, wheel and resize events.

use std::rc::Rc;

use gloo::timers::callback::Timeout;
use locklab_core::view::Element;
use yew::{Callback, NodeRef, PointerEvent, hook, use_effect_with, use_mut_ref, use_state_eq};

use super::drawing::{Drawing, Scale};
use super::fault_drag::FaultDrag;
use super::gesture::{Gesture, scrolls, wheeled};
use crate::browser;
use crate::state::{Action, LaneFault, LoadedRun, Selection, Target, Viewport};

/// Idle time after which the timeline is re-rendered for the exact viewport.
const REST: u32 = 140;

/// Returns the viewport to render, which lags behind the visible one during panning and scrubbing.
#[hook]
pub fn use_drawn(viewport: Viewport, cursor: i64) -> Viewport {
    let rested = use_state_eq(|| viewport);
    let last = use_mut_ref(|| viewport);
    let drawn = viewport.drawn(*last.borrow(), *rested);
    *last.borrow_mut() = drawn;
    let set = rested.setter();
    use_effect_with((viewport, cursor), move |(viewport, _)| {
        let viewport = *viewport;
        let waiting = Timeout::new(REST, move || set.set(viewport));
        move || drop(waiting)
    });
    drawn
}

/// Keeps the timeline width equal to the container's width.
#[hook]
pub fn use_fit(container: &NodeRef, dispatch: &Callback<Action>) {
    let (container, dispatch) = (container.clone(), dispatch.clone());
    use_effect_with((), move |()| {
        let fit = move || {
            let room = container.cast::<web_sys::Element>().map(|container| container.client_width());
            room.filter(|room| *room > 0).into_iter().for_each(|room| dispatch.emit(Action::Resize(room as u32)));
        };
        fit();
        let resized = browser::dom::on_resize(fit);
        move || drop(resized)
    });
}

/// Handles wheel events. The listener is registered once and reads the latest scale.
#[hook]
pub fn use_wheel(container: &NodeRef, scale: Scale, dispatch: &Callback<Action>) {
    let latest = use_mut_ref(|| scale);
    *latest.borrow_mut() = scale;
    let (container, dispatch) = (container.clone(), dispatch.clone());
    use_effect_with((), move |()| {
        let heard = container.cast::<web_sys::Element>().map(|container| {
            browser::timeline::on_wheel(&container, move |x, turned, with_control| {
                let meant = wheeled(x, turned, with_control, &latest.borrow());
                meant.map(|action| dispatch.emit(action)).is_some()
            })
        });
        move || drop(heard)
    });
}

/// Returns the handler for all pointer events: drag, pinch, click and hover.
#[hook]
pub fn use_pointers(
    container: &NodeRef,
    drawing: &Rc<Option<Drawing>>,
    scale: Scale,
    index: usize,
    loaded: &Rc<LoadedRun>,
    dispatch: &Callback<Action>,
) -> Callback<PointerEvent> {
    let gesture = use_mut_ref(Gesture::default);
    let grab = use_mut_ref(|| None::<FaultDrag>);
    // The start of a touch that may still turn out to be a page scroll.
    let touched = use_mut_ref(|| None::<(i64, i64)>);
    let hovered = use_mut_ref(|| None::<Selection>);
    let (container, drawing, loaded, dispatch) = (container.clone(), drawing.clone(), loaded.clone(), dispatch.clone());
    Callback::from(move |event: PointerEvent| {
        let (Some(container), Some(drawing)) = (container.cast::<web_sys::Element>(), &*drawing) else { return };
        let (x, y) = browser::timeline::pointer_position(&container, &event);
        let mut gesture = gesture.borrow_mut();
        let selection = || {
            let what = drawing.spotted(&browser::timeline::id_under(&event)?)?;
            let can_be_struck = |whose| index == 0 && !loaded.is_imported() && !LaneFault::for_lane(whose).is_empty();
            let is_told =
                matches!(what, Target::Element(_)) || matches!(what, Target::Lane(whose) if can_be_struck(whose));
            is_told.then(|| Selection { index, what, x: scale.position_at(x), y })
        };
        let elements = || -> Vec<Element> {
            let ids = browser::timeline::ids_under(&event).into_iter();
            ids.filter_map(|id| drawing.spotted(&id)?.element()).collect()
        };
        let mut grab = grab.borrow_mut();
        let is_finger = event.pointer_type() == "touch";
        let mut touched = touched.borrow_mut();
        match &*event.type_() {
            "pointerdown" if event.button() == 0 && !browser::timeline::is_on_tooltip(&event) => {
                browser::timeline::capture_pointer(&container, &event);
                *touched = (is_finger && !gesture.is_going_on()).then_some((x, y));
                // A second finger turns a fault drag into a pinch. Faults can only be dragged on the primary timeline.
                if let Some((first, start)) = grab.take().map(|grab| grab.pointer()) {
                    gesture.down(first, start, &scale);
                } else if index == 0 && !gesture.is_going_on() {
                    *grab = FaultDrag::begin(&loaded, &elements(), scale, (event.pointer_id(), x));
                    if grab.is_some() {
                        return;
                    }
                }
                let meant = gesture.down(event.pointer_id(), x, &scale);
                meant.filter(|_| !is_finger).into_iter().for_each(|action| dispatch.emit(action));
            }
            "pointermove" if touched.is_some_and(|from| scrolls(from, (x, y))) => {}
            "pointermove" if grab.is_some() => {
                *touched = None;
                let turned = grab.as_mut().and_then(|grab| grab.moved(&loaded, x));
                turned.into_iter().for_each(|(number, turn)| dispatch.emit(Action::EditFault(number, turn)));
            }
            "pointermove" if gesture.is_going_on() => {
                *touched = None;
                gesture.moved(event.pointer_id(), x, &scale).into_iter().for_each(|action| dispatch.emit(action));
            }
            // Only a mouse can hover. Touch users tap to open a tooltip.
            "pointermove" if event.pointer_type() == "mouse" && !browser::timeline::is_on_tooltip(&event) => {
                let selection = selection().filter(|selection| selection.element().is_some());
                let held = if index == 0 { FaultDrag::begin(&loaded, &elements(), scale, (0, x)) } else { None };
                browser::timeline::set_drag_cursor(&container, held.map(|grab| grab.hold()));
                let mut hovered = hovered.borrow_mut();
                if hovered.map(|selection| selection.what) != selection.map(|selection| selection.what) {
                    *hovered = selection;
                    dispatch.emit(Action::Hover(selection));
                }
            }
            "pointerup" if grab.is_some() => {
                let is_click = grab.take().is_some_and(|grab| !grab.is_moving());
                if is_click {
                    dispatch.emit(Action::MoveCursor(scale.to(x)));
                    dispatch.emit(Action::Pin(selection()));
                }
            }
            "pointerup" => {
                let is_tap = gesture.up(event.pointer_id());
                if is_tap {
                    dispatch.emit(Action::MoveCursor(scale.to(x)));
                    dispatch.emit(Action::Pin(selection()));
                }
            }
            "pointercancel" => {
                *grab = None;
                gesture.up(event.pointer_id());
            }
            "pointerleave" if hovered.borrow_mut().take().is_some() => dispatch.emit(Action::Hover(None)),
            _ => {}
        }
    })
}
//@ REST SETTLE_MILLIS, use_drawn use_render_range, rested settled, drawn range, waiting timeout, use_fit use_container_width, room width, resized listener, heard listener, use_wheel.turned delta, turned update, turn edit, with_control ctrl, meant recognized, grab drag, touched touch_start, what target, can_be_struck accepts_faults, whose owner, is_told has_tooltip, is_finger is_touch, held draggable
