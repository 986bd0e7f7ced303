//! Checks the syntax of Lua scripts.

use omnilua::{Lua, LuaVersion};

/// Compiles a script as Lua 5.1, the version that Redis embeds, without running it.
///
/// # Errors
/// Returns the 1-based line number within the script and the compiler's message.
pub(super) fn check(source: &str) -> Result<(), (u32, String)> {
    let Ok(lua) = Lua::try_new_versioned(LuaVersion::V51) else { return Ok(()) };
    let Err(error) = lua.load(source).set_name("@script").into_function() else { return Ok(()) };
    let text = error.to_string();
    let Some((_, location)) = text.split_once("script:") else { return Err((1, text)) };
    let Some((line, message)) = location.split_once(':') else { return Err((1, text)) };
    Err((line.trim().parse().unwrap_or(1), message.trim().to_owned()))
}
