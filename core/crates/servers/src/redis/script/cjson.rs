//! The `cjson` library with its default settings, as described in the Lua CJSON manual.
//!
//! Object keys are encoded in byte order. Real servers use hash table order, which differs between Redis and Valkey.

use omnilua::{Lua, LuaError, Table, Value};
use serde_json::Value as Json;

use super::missing_feature::MissingFeature;
use crate::redis::number;

/// `cjson.null`.
const NULL: Value = Value::LightUserData(std::ptr::null_mut());

const MAX_DEPTH: usize = 100;

/// The maximum size of the encoded text. Tables that share their children can expand exponentially, and the instruction
/// limit does not apply inside the encoder.
const MAX_BYTES: usize = 1 << 20;

/// Builds the `cjson` table.
pub(super) fn library(lua: &Lua, missing_feature: &MissingFeature) -> omnilua::Result<Table> {
    let cjson =
        missing_feature.table(lua, "only encode, decode and null of the library 'cjson' are modelled".into())?;
    let missing = missing_feature.clone();
    cjson.set("decode", lua.create_function(move |lua, text: Value| decode(lua, &text, &missing))?)?;
    let missing = missing_feature.clone();
    let encode = move |lua: &Lua, value: Value| {
        let mut encoder = Encoder { json: String::new(), missing: &missing };
        encoder.value(&value, 0)?;
        lua.create_string(encoder.json).map(Value::String)
    };
    cjson.set("encode", lua.create_function(encode)?)?;
    cjson.set("null", NULL)?;
    Ok(cjson)
}

fn decode(lua: &Lua, text: &Value, missing: &MissingFeature) -> omnilua::Result<Value> {
    let text = text_of(text, missing)?.ok_or_else(|| error("bad argument #1 to 'decode' (string expected)"))?;
    match serde_json::from_str(&text) {
        Ok(json) => to_lua(lua, &json),
        Err(_) if may_be_accepted_by_cjson(&text) => {
            Err(missing.raise("cjson.decode of nonstandard JSON is not modelled".into()))
        }
        Err(cause) => Err(error(&format!("Expected value but found invalid token at character {}", cause.column()))),
    }
}

/// Returns whether cjson might accept a text that is not valid JSON. It allows deeper nesting, control characters in
/// strings, and every number that C's `strtod` can parse.
fn may_be_accepted_by_cjson(text: &str) -> bool {
    let is_nonstandard_number = |word: &str| {
        word.to_ascii_lowercase().contains("0x") || (word.parse::<f64>().is_ok() && word.parse::<Json>().is_err())
    };
    text.contains(char::is_control)
        || text.matches(['[', '{']).count() > MAX_DEPTH
        || text.split([' ', ',', ':', '[', ']', '}']).any(is_nonstandard_number)
}

fn to_lua(lua: &Lua, json: &Json) -> omnilua::Result<Value> {
    Ok(match json {
        Json::Null => NULL,
        Json::Bool(flag) => Value::Boolean(*flag),
        Json::Number(number) => number.as_f64().map_or(NULL, Value::Number),
        Json::String(text) => Value::String(lua.create_string(text)?),
        Json::Array(items) => {
            let table = lua.create_table()?;
            (1_i64..).zip(items).try_for_each(|(index, item)| table.raw_set(index, to_lua(lua, item)?))?;
            Value::Table(table)
        }
        Json::Object(fields) => {
            let table = lua.create_table()?;
            fields.iter().try_for_each(|(name, field)| table.raw_set(name.as_str(), to_lua(lua, field)?))?;
            Value::Table(table)
        }
    })
}

struct Encoder<'a> {
    json: String,
    missing: &'a MissingFeature,
}

impl Encoder<'_> {
    fn value(&mut self, value: &Value, depth: usize) -> omnilua::Result<()> {
        if depth > MAX_DEPTH || self.json.len() > MAX_BYTES {
            return Err(self.missing.raise("cjson.encode of a table this large or deep is not modelled".into()));
        }
        match (value, text_of(value, self.missing)?) {
            (Value::String(_), Some(text)) => self.string(text),
            (_, Some(number)) => self.json += &number,
            (Value::Nil | Value::LightUserData(_), _) => self.json += "null",
            (Value::Boolean(flag), _) => self.json += &flag.to_string(),
            (Value::Table(table), _) => self.table(table, depth + 1)?,
            _ => return Err(error("Cannot serialise value: type not supported")),
        }
        Ok(())
    }

    fn string(&mut self, text: String) {
        self.json += &Json::String(text).to_string().replace('/', "\\/").replace('\x7f', "\\u007f");
    }

    /// Encodes a nonempty table whose keys are all positive integers as an array, and any other table as an object.
    fn table(&mut self, table: &Table, depth: usize) -> omnilua::Result<()> {
        let pairs = table.raw_pairs()?;
        // `None` if any key is not an array index.
        let highest_index = pairs.iter().try_fold(0, |highest, (key, _)| Some(array_index(key)?.max(highest)));
        let Some(length @ 1..) = highest_index else { return self.object(pairs, depth) };
        // By default (`cjson.encode_sparse_array`), an array longer than 10 must be at least half full.
        if length > 10 && length > 2 * pairs.len() as i64 {
            return Err(error("Cannot serialise table: excessively sparse array"));
        }
        for index in 1..=length {
            self.json.push(if index == 1 { '[' } else { ',' });
            self.value(&table.raw_get(index)?, depth)?;
        }
        self.json.push(']');
        Ok(())
    }

    fn object(&mut self, pairs: Vec<(Value, Value)>, depth: usize) -> omnilua::Result<()> {
        let mut fields = Vec::new();
        for (key, value) in pairs {
            let name = text_of(&key, self.missing)?;
            fields.push((name.ok_or_else(|| error("Cannot serialise key: must be a number or string"))?, value));
        }
        fields.sort_by(|left, right| left.0.cmp(&right.0));
        self.json.push('{');
        for (index, (name, value)) in fields.into_iter().enumerate() {
            if index > 0 {
                self.json.push(',');
            }
            self.string(name);
            self.json.push(':');
            self.value(&value, depth)?;
        }
        self.json.push('}');
        Ok(())
    }
}

fn number_of(value: &Value) -> Option<f64> {
    match value {
        Value::Integer(number) => Some(*number as f64),
        Value::Number(number) => Some(*number),
        _ => None,
    }
}

fn array_index(key: &Value) -> Option<i64> {
    number_of(key).filter(|number| *number >= 1.0 && number.fract() == 0.0).map(|number| number as i64)
}

/// Converts a string or a number to text. Numbers keep 14 significant digits. Returns `None` for other types.
fn text_of(value: &Value, missing: &MissingFeature) -> omnilua::Result<Option<String>> {
    if let Value::String(text) = value {
        let not_utf8 = |_| missing.raise("cjson is not modelled for strings that are not UTF-8".into());
        return String::from_utf8(text.as_bytes()?).map(Some).map_err(not_utf8);
    }
    match number_of(value) {
        Some(number) if !number.is_finite() => Err(error("Cannot serialise number: must not be NaN or Inf")),
        number => Ok(number.map(|number| number::format_general(number, 14))),
    }
}

fn error(message: &str) -> omnilua::Error {
    LuaError::runtime(format_args!("{message}")).into()
}
