//! Browser settings that affect the page's appearance.

use locklab_core::i18n::Language;

use crate::tier::is_full_tier;

/// The window size, color scheme and language to emulate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Appearance {
    /// The size of the window.
    pub size: Size,
    /// The preferred color scheme.
    pub scheme: Scheme,
    /// The browser language.
    pub language: Language,
}

/// The size of the window, in CSS pixels.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Size {
    /// 1366 x 768.
    #[default]
    Desktop,
    /// 390 x 664, in portrait orientation.
    Phone,
    /// 1920 x 1080.
    Projector,
}

/// A color scheme.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Scheme {
    /// Dark on light.
    #[default]
    Light,
    /// Light on dark.
    Dark,
}

impl Appearance {
    /// Returns appearances that have each size (desktop or phone), color scheme and language.
    ///
    /// Under `cargo xtask test --all`, they have every pair of those: the layout depends on the size and the language,
    /// and the contrast on the size and the scheme.
    pub fn varied() -> Vec<Appearance> {
        let mut settings = vec![(Size::Desktop, Scheme::Light, Language::English)];
        if is_full_tier() {
            settings.push((Size::Desktop, Scheme::Dark, Language::Chinese));
            settings.push((Size::Phone, Scheme::Light, Language::Chinese));
            settings.push((Size::Phone, Scheme::Dark, Language::English));
        } else {
            settings.push((Size::Phone, Scheme::Dark, Language::Chinese));
        }
        settings.into_iter().map(|(size, scheme, language)| Appearance { size, scheme, language }).collect()
    }

    /// Returns a name for use in file names, such as `phone-dark-zh`.
    pub fn name(self) -> String {
        let size = match self.size {
            Size::Desktop => "desktop",
            Size::Phone => "phone",
            Size::Projector => "projector",
        };
        format!("{size}-{}-{}", self.scheme.name(), self.language.tag())
    }
}

impl Size {
    /// Returns the width and height.
    pub fn pixels(self) -> (u32, u32) {
        match self {
            Size::Desktop => (1366, 768),
            Size::Phone => (390, 664),
            Size::Projector => (1920, 1080),
        }
    }
}

impl Scheme {
    /// Returns the value of `prefers-color-scheme`.
    pub fn name(self) -> &'static str {
        match self {
            Scheme::Light => "light",
            Scheme::Dark => "dark",
        }
    }
}

/// Returns the `Accept-Language` tag for a language.
pub fn locale(language: Language) -> &'static str {
    match language {
        Language::English => "en-US",
        Language::Chinese => "zh-CN",
    }
}
