//! Serializes reports as JSON and CSV.

use serde::Serialize;

/// Serializes a value as indented JSON, with a trailing newline.
pub fn json(value: &impl Serialize) -> String {
    serde_json::to_string_pretty(value).expect("reports have only string keys") + "\n"
}

/// Serializes a report as a JSON object that starts with the format version.
pub fn versioned_json(version: u32, report: &impl Serialize) -> String {
    #[derive(Serialize)]
    struct Versioned<T> {
        version: u32,
        #[serde(flatten)]
        report: T,
    }
    json(&Versioned { version, report })
}

/// Serializes records as CSV. For structs, the field names become the header.
pub fn csv(records: impl IntoIterator<Item = impl Serialize>) -> String {
    let mut writer = csv::Writer::from_writer(Vec::new());
    for record in records {
        writer.serialize(record).expect("records are flat and of equal length");
    }
    String::from_utf8(writer.into_inner().expect("writing to a Vec cannot fail")).expect("all fields are UTF-8")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn csv_quotes_special_characters() {
        assert_eq!(csv([["", "x|y"], ["<1>", "b,\"c\""]]), ",x|y\n<1>,\"b,\"\"c\"\"\"\n");
    }
}
