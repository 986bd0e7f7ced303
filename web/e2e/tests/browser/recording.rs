//! Records the story's opening for the README, and takes the preview image of a shared link.

use std::fs::{self, File};
use std::io::Cursor;
use std::path::Path;

use anyhow::{Context, ensure};
use locklab_e2e::{Language, Page};
use serde_json::json;

use crate::screenshots::screenshot;
use crate::story::open_story;

const MAX_BYTES: u64 = 500_000;

/// The frames in which the run plays.
const TIME_STEPS: u32 = 60;

/// The sampling factor of the color quantizer, from 1 (best) to 30 (fastest).
const QUANTIZER_SPEED: i32 = 3;

const TRANSPARENT: [u8; 4] = [0; 4];

/// The frames of a GIF. Each has only the pixels that differ from the one before.
#[derive(Default)]
struct Recording {
    frames: Vec<gif::Frame<'static>>,
    pixels: Vec<[u8; 4]>,
}

/// Writes `docs/pictures/opening-LANGUAGE.gif` and `web/static/preview-LANGUAGE.png`.
pub async fn record_opening(page: &Page<'_>, language: Language) -> anyhow::Result<()> {
    let (root, tag) = (Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."), language.tag());
    // This is the size that the Open Graph protocol's consumers recommend.
    let window = json!({ "width": 1_200, "height": 630, "deviceScaleFactor": 1, "mobile": false });
    page.cdp().send_raw("Emulation.setDeviceMetricsOverride", window).await?;
    page.browser().reduce_motion().await?;
    open_story(page, if language == Language::English { "story.html" } else { "story.zh.html" }).await?;
    let hide =
        "document.querySelectorAll('.preface, .playback, .guides, section').forEach((it) => it.style.display = 'none')";
    page.execute(hide, vec![]).await?;
    fs::write(root.join(format!("web/static/preview-{tag}.png")), page.screenshot_as_png().await?)?;

    // The first frame is the failure, for viewers that show only one.
    let mut recording = Recording::default();
    recording.capture(page, 150).await?;
    for step in 0..=TIME_STEPS {
        drag(page, ".playback input", f64::from(step) / f64::from(TIME_STEPS)).await?;
        recording.capture(page, if step == TIME_STEPS { 200 } else { 9 }).await?;
    }
    for (position, delay) in [(0.8, 30), (0.6, 30), (0.4, 30), (0.2, 200), (0.4, 30), (0.6, 30), (0.8, 30)] {
        drag(page, ".pause input", position).await?;
        recording.capture(page, delay).await?;
    }
    recording.save(&root.join(format!("docs/pictures/opening-{tag}.gif")))
}

/// Moves a slider to a position from 0 to 1.
async fn drag(page: &Page<'_>, slider: &str, position: f64) -> anyhow::Result<()> {
    let script = "const slider = document.querySelector(arguments[0]);
        slider.value = slider.max * arguments[1];
        slider.dispatchEvent(new Event('input'));";
    page.execute(script, vec![slider.into(), position.into()]).await?;
    Ok(())
}

impl Recording {
    /// Adds a frame that stays for `delay` hundredths of a second.
    async fn capture(&mut self, page: &Page<'_>, delay: u16) -> anyhow::Result<()> {
        let area = page.element("story-opening").await?.rect().await?;
        let clip =
            json!({ "x": area.x.floor(), "y": area.y.floor(), "width": area.width, "height": area.height, "scale": 1 });
        // The highest quality is lossless.
        let screenshot = screenshot(page, json!({ "format": "webp", "quality": 100, "clip": clip })).await?;
        let mut image = image_webp::WebPDecoder::new(Cursor::new(screenshot))?;
        let mut bytes = vec![0; image.output_buffer_size().context("the screenshot is too large")?];
        image.read_image(&mut bytes)?;
        let ((width, height), channels) = (image.dimensions(), if image.has_alpha() { 4 } else { 3 });
        let pixels = Vec::from_iter(bytes.chunks(channels).map(|it| [it[0], it[1], it[2], u8::MAX]));
        let changed = |(index, pixel): (usize, &[u8; 4])| {
            if self.pixels.get(index) == Some(pixel) { TRANSPARENT } else { *pixel }
        };
        let mut changes = Vec::from_iter(pixels.iter().enumerate().flat_map(changed));
        let frame = gif::Frame::from_rgba_speed(width.try_into()?, height.try_into()?, &mut changes, QUANTIZER_SPEED);
        self.frames.push(gif::Frame { delay, dispose: gif::DisposalMethod::Keep, ..frame });
        self.pixels = pixels;
        Ok(())
    }

    fn save(&self, path: &Path) -> anyhow::Result<()> {
        let mut encoder = gif::Encoder::new(File::create(path)?, self.frames[0].width, self.frames[0].height, &[])?;
        encoder.set_repeat(gif::Repeat::Infinite)?;
        self.frames.iter().try_for_each(|frame| encoder.write_frame(frame))?;
        let size = encoder.into_inner()?.metadata()?.len();
        ensure!(size <= MAX_BYTES, "{} has {size} bytes; the limit is {MAX_BYTES}", path.display());
        Ok(())
    }
}
