//! Measures an element, for drawings that are laid out in pixels.

use yew::{NodeRef, hook, use_effect_with, use_state_eq};

use crate::browser;

/// Returns the element's inner width and height in pixels, once it has been rendered.
///
/// It is measured again when the window is resized or `key` changes.
#[hook]
pub fn use_size<K>(element: &NodeRef, key: K) -> Option<(u32, u32)>
where
    K: PartialEq + 'static,
{
    let size = use_state_eq(|| None);
    let (element, setter) = (element.clone(), size.setter());
    use_effect_with(key, move |_| {
        let measure = move || {
            let element = element.cast::<web_sys::Element>().filter(|element| element.client_width() > 0);
            setter.set(element.map(|element| (element.client_width() as u32, element.client_height() as u32)));
        };
        measure();
        let listener = browser::dom::on_resize(measure);
        move || drop(listener)
    });
    *size
}
