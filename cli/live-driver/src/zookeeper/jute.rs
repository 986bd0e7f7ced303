//! Jute, ZooKeeper's serialization format: big-endian integers and length-prefixed byte strings.

use std::io::{self, ErrorKind};

/// Builds a message.
#[derive(Debug, Default)]
pub struct JuteWriter {
    bytes: Vec<u8>,
}

impl JuteWriter {
    pub fn int(mut self, number: i32) -> JuteWriter {
        self.bytes.extend_from_slice(&number.to_be_bytes());
        self
    }

    pub fn long(mut self, number: i64) -> JuteWriter {
        self.bytes.extend_from_slice(&number.to_be_bytes());
        self
    }

    pub fn bool(mut self, value: bool) -> JuteWriter {
        self.bytes.push(u8::from(value));
        self
    }

    /// Appends a length-prefixed string or byte array.
    pub fn buffer(mut self, content: impl AsRef<[u8]>) -> JuteWriter {
        let content = content.as_ref();
        self = self.int(i32::try_from(content.len()).expect("buffer lengths fit in i32"));
        self.bytes.extend_from_slice(content);
        self
    }

    /// Appends another message without a length prefix.
    pub fn append(mut self, other: &JuteWriter) -> JuteWriter {
        self.bytes.extend_from_slice(&other.bytes);
        self
    }

    /// Returns the message with its length prefix.
    pub fn frame(self) -> Vec<u8> {
        JuteWriter::default().buffer(self.bytes).bytes
    }
}

/// Reads the fields of a message in order.
#[derive(Debug)]
pub struct JuteReader<'a> {
    bytes: &'a [u8],
}

impl<'a> JuteReader<'a> {
    pub fn new(bytes: &'a [u8]) -> JuteReader<'a> {
        JuteReader { bytes }
    }

    pub fn int(&mut self) -> io::Result<i32> {
        Ok(i32::from_be_bytes(self.array()?))
    }

    pub fn long(&mut self) -> io::Result<i64> {
        Ok(i64::from_be_bytes(self.array()?))
    }

    /// Reads a byte array. Null (length -1) is returned as empty.
    pub fn buffer(&mut self) -> io::Result<&'a [u8]> {
        let length = usize::try_from(self.int()?).unwrap_or(0);
        self.take(length)
    }

    pub fn string(&mut self) -> io::Result<String> {
        Ok(String::from_utf8_lossy(self.buffer()?).into_owned())
    }

    pub fn strings(&mut self) -> io::Result<Vec<String>> {
        let count = self.int()?;
        (0..count).map(|_| self.string()).collect()
    }

    fn array<const N: usize>(&mut self) -> io::Result<[u8; N]> {
        let bytes = self.take(N)?;
        Ok(bytes.try_into().expect("take returns N bytes"))
    }

    fn take(&mut self, length: usize) -> io::Result<&'a [u8]> {
        let truncated = || io::Error::new(ErrorKind::UnexpectedEof, "truncated ZooKeeper message");
        let (taken, rest) = self.bytes.split_at_checked(length).ok_or_else(truncated)?;
        self.bytes = rest;
        Ok(taken)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_round_trip_and_truncation_is_an_error() {
        let frame =
            JuteWriter::default().int(-2).long(1 << 40).buffer("lock/n-").int(2).buffer("a").buffer("b").frame();
        let (length, message) = frame.split_at(4);
        assert_eq!(length, i32::try_from(message.len()).unwrap().to_be_bytes());
        let mut reader = JuteReader::new(message);
        assert_eq!((reader.int().unwrap(), reader.long().unwrap()), (-2, 1 << 40));
        assert_eq!(
            (reader.string().unwrap(), reader.strings().unwrap()),
            ("lock/n-".into(), vec!["a".into(), "b".into()])
        );
        assert!(reader.int().is_err());
        assert!(JuteReader::new(&[0, 0, 0, 9, 1]).buffer().is_err(), "a length beyond the end");
    }
}
