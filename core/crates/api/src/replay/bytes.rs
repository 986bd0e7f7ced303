//! Binary primitives for replay codes: LEB128 integers, length-prefixed strings and DEFLATE.

use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::decompress_to_vec_with_limit;

use super::ReplayCodeError;

/// The maximum decompressed size in bytes: twice the maximum scenario size.
const MAX_DECOMPRESSED_BYTES: usize = 2 << 20;

/// The compression level. Code length matters more than speed.
const LEVEL: u8 = 9;

/// Compresses `bytes`.
pub fn compress(bytes: &[u8]) -> Vec<u8> {
    compress_to_vec(bytes, LEVEL)
}

/// Decompresses `bytes`. Fails if the result would exceed [`MAX_DECOMPRESSED_BYTES`].
pub fn decompress(bytes: &[u8]) -> Result<Vec<u8>, ReplayCodeError> {
    decompress_to_vec_with_limit(bytes, MAX_DECOMPRESSED_BYTES).map_err(|_| ReplayCodeError::Malformed)
}

/// Encodes the body of a replay code.
#[derive(Debug, Default)]
pub struct CodeWriter {
    bytes: Vec<u8>,
}

impl CodeWriter {
    /// Writes one byte.
    pub fn byte(&mut self, byte: u8) {
        self.bytes.push(byte);
    }

    /// Writes bytes without a length prefix.
    pub fn raw(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Writes an unsigned LEB128 integer: seven bits per byte, lowest first, with `0x80` set on all but the last byte.
    pub fn varint(&mut self, mut number: u64) {
        while number >= 0x80 {
            self.bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.bytes.push(number as u8);
    }

    /// Writes a length-prefixed string.
    pub fn string(&mut self, text: &str) {
        self.varint(text.len() as u64);
        self.raw(text.as_bytes());
    }

    /// Returns the encoded bytes.
    pub fn finish(self) -> Vec<u8> {
        self.bytes
    }
}

/// Decodes the output of a [`CodeWriter`]. Truncated or invalid input yields [`ReplayCodeError::Malformed`].
#[derive(Debug)]
pub struct CodeReader<'b> {
    bytes: &'b [u8],
}

impl<'b> CodeReader<'b> {
    /// Creates a reader at the start of `bytes`.
    pub fn new(bytes: &'b [u8]) -> CodeReader<'b> {
        CodeReader { bytes }
    }

    /// Returns the number of unread bytes.
    pub fn remaining(&self) -> usize {
        self.bytes.len()
    }

    /// Reads one byte.
    pub fn byte(&mut self) -> Result<u8, ReplayCodeError> {
        Ok(self.raw(1)?[0])
    }

    /// Reads `count` bytes.
    pub fn raw(&mut self, count: usize) -> Result<&'b [u8], ReplayCodeError> {
        let (taken, rest) = self.bytes.split_at_checked(count).ok_or(ReplayCodeError::Malformed)?;
        self.bytes = rest;
        Ok(taken)
    }

    /// Reads an unsigned LEB128 integer of at most 64 bits.
    pub fn varint(&mut self) -> Result<u64, ReplayCodeError> {
        let mut number: u64 = 0;
        for shift in (0..64).step_by(7) {
            let byte = self.byte()?;
            let bits = u64::from(byte & 0x7f);
            let overflows = bits << shift >> shift != bits;
            if overflows {
                return Err(ReplayCodeError::Malformed);
            }
            number |= bits << shift;
            if byte < 0x80 {
                return Ok(number);
            }
        }
        Err(ReplayCodeError::Malformed)
    }

    /// Reads an element count, and checks that the input can hold that many elements of at least `size` bytes.
    pub fn count(&mut self, size: usize) -> Result<usize, ReplayCodeError> {
        let count = usize::try_from(self.varint()?).map_err(|_| ReplayCodeError::Malformed)?;
        if count > self.remaining() / size { Err(ReplayCodeError::Malformed) } else { Ok(count) }
    }

    /// Reads a length-prefixed UTF-8 string.
    pub fn string(&mut self) -> Result<String, ReplayCodeError> {
        let length = self.count(1)?;
        let text = std::str::from_utf8(self.raw(length)?).map_err(|_| ReplayCodeError::Malformed)?;
        Ok(text.to_owned())
    }
}
