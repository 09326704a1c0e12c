//! Reading records, and writing an answer, in a sealed module; one file, no crates: `mod holdfast;` takes it in.
//! The layout and what a module may do: docs/develop/sealed-modules.md. What the trustee sends is well-formed, so only the
//! frame's mark is looked at here; whatever else is wrong panics, and the module's log says why.
#![allow(dead_code)]

use std::convert::TryInto;

#[repr(C)]
struct Piece {
    data: *const u8,
    size: usize,
}

#[link(wasm_import_module = "wasi_snapshot_preview1")]
extern "C" {
    fn fd_read(fd: u32, pieces: *const Piece, count: usize, done: *mut usize) -> u16;
    fn fd_write(fd: u32, pieces: *const Piece, count: usize, done: *mut usize) -> u16;
}

/// Has a panic tell its reason in the module's log. Call it first.
pub fn log_panics() {
    std::panic::set_hook(Box::new(|info| log(&info.to_string())));
}

/// A line in the module's log, which trustee and overseer read.
pub fn log(text: &str) {
    write(2, format!("{}\n", text).as_bytes());
}

fn write(fd: u32, mut bytes: &[u8]) {
    while !bytes.is_empty() {
        let (piece, mut done) = (Piece { data: bytes.as_ptr(), size: bytes.len() }, 0);
        if unsafe { fd_write(fd, &piece, 1, &mut done) } != 0 || done == 0 {
            return;
        }
        bytes = &bytes[done..];
    }
}

/// As many bytes as there are, at most `size`. Behind the frames lies what a job left for this module.
pub fn read(size: usize) -> Vec<u8> {
    let (mut out, mut got) = (vec![0; size], 0);
    while got < size {
        let (piece, mut done) = (Piece { data: out[got..].as_mut_ptr(), size: size - got }, 0);
        if unsafe { fd_read(0, &piece, 1, &mut done) } != 0 || done == 0 {
            break;
        }
        got += done;
    }
    out.truncate(got);
    out
}

/// The records of a request; a job has many frames, one after another.
pub struct Frame(Vec<u8>);

pub struct Table<'a> {
    frame: &'a Frame,
    at: usize,
    name: &'a str,
}

pub struct Column<'a> {
    frame: &'a Frame,
    at: usize,
    name: &'a str,
    table: &'a str,
    rows: usize,
}

impl Frame {
    /// Nothing at the end of the input.
    pub fn next() -> Option<Frame> {
        let mut out = Frame(read(32));
        if out.0.len() < 32 || &out.0[..8] != b"HFREC001" {
            return None;
        }
        let size = out.long(8);
        out.0.extend(read(size - 32));
        assert!(out.0.len() == size, "the input ends within a frame");
        Some(out)
    }
    pub fn subjects(&self) -> usize {
        self.int(16)
    }
    /// Panics, and names those that there are, when the agreement does not let this module read it.
    pub fn table(&self, name: &str) -> Table {
        let names = self.names(self.long(24), self.int(20), 40);
        match names.iter().position(|each| *each == name) {
            Some(i) => Table { frame: self, at: self.long(24) + 40 * i, name: names[i] },
            None => panic!("there is no table '{}'; the agreement lets this module read: {}", name, names.join(", ")),
        }
    }

    fn names(&self, at: usize, count: usize, stride: usize) -> Vec<&str> {
        (0..count).map(|i| self.text(self.long(at + stride * i), self.int(at + stride * i + 8))).collect()
    }
    fn int(&self, at: usize) -> usize {
        u32::from_le_bytes(self.0[at..at + 4].try_into().unwrap()) as usize
    }
    fn long(&self, at: usize) -> usize {
        self.number(at) as usize
    }
    fn number(&self, at: usize) -> i64 {
        i64::from_le_bytes(self.0[at..at + 8].try_into().unwrap())
    }
    fn text(&self, at: usize, size: usize) -> &str {
        std::str::from_utf8(&self.0[at..at + size]).unwrap()
    }
}

impl<'a> Table<'a> {
    pub fn rows(&self) -> usize {
        self.frame.int(self.at + 12)
    }
    /// The first row of subject `s`, counted from 0; that of s + 1 is behind its last.
    pub fn first(&self, s: usize) -> usize {
        assert!(s <= self.frame.subjects(), "the first row of a subject was read who is not in this frame");
        self.frame.int(self.frame.long(self.at + 32) + 4 * s)
    }
    /// Panics, and names those that there are, when the agreement does not let this module read it.
    pub fn column(&self, name: &str) -> Column<'a> {
        let at = self.frame.long(self.at + 24);
        let names = self.frame.names(at, self.frame.int(self.at + 16), 56);
        match names.iter().position(|each| *each == name) {
            Some(i) => Column { frame: self.frame, at: at + 56 * i, name: names[i], table: self.name, rows: self.rows() },
            None => panic!(
                "table {} has no column '{}'; the agreement lets this module read: {}",
                self.name,
                name,
                names.join(", ")
            ),
        }
    }
}

impl<'a> Column<'a> {
    fn kind(&self) -> u8 {
        self.frame.int(self.at + 12) as u8
    }
    /// Panics unless the column has this row: what lies behind the last belongs to something else.
    fn need(&self, row: usize) {
        assert!(
            row < self.rows,
            "column '{}' of table {} has {} rows, and row {} was read; the first is row 0",
            self.name,
            self.table,
            self.rows,
            row
        );
    }
    fn end_as_other(&self, wanted: &str) -> ! {
        let holds = match self.kind() {
            b't' => "texts",
            b'i' => "whole numbers",
            b'd' => "decimals",
            b'b' => "true or false",
            b'D' => "dates",
            b'T' => "times",
            b'u' => "durations",
            b'x' => "bytes",
            b'l' => "lists of texts",
            _ => "something else",
        };
        panic!("column '{}' of table {} holds {}, and was read as {}", self.name, self.table, holds, wanted)
    }
    fn values(&self) -> usize {
        self.frame.long(self.at + 24)
    }
    pub fn present(&self, row: usize) -> bool {
        self.need(row);
        let bits = self.frame.long(self.at + 16);
        bits == 0 || self.frame.number(bits + row / 64 * 8) >> (row % 64) & 1 == 1
    }
    /// integer; time and duration in ms; date in days since 1970; boolean; a decimal's digits
    pub fn number(&self, row: usize) -> i64 {
        self.need(row);
        match self.kind() {
            b'b' => self.frame.0[self.values() + row] as i64,
            b'D' => self.frame.int(self.values() + 4 * row) as i32 as i64,
            b'i' | b'd' | b'T' | b'u' => self.frame.number(self.values() + 8 * row),
            _ => self.end_as_other("numbers"),
        }
    }
    /// Of a decimal: how many of its digits stand behind the point.
    pub fn scale(&self, row: usize) -> usize {
        self.need(row);
        if self.kind() != b'd' {
            self.end_as_other("decimals");
        }
        self.frame.0[self.frame.long(self.at + 32) + row] as usize
    }
    pub fn text(&self, row: usize) -> &'a str {
        self.need(row);
        if self.kind() != b't' {
            self.end_as_other("texts");
        }
        let from = self.frame.int(self.values() + 4 * row);
        self.frame.text(self.frame.long(self.at + 40) + from, self.frame.int(self.values() + 4 * row + 4) - from)
    }
    /// list of text
    pub fn items(&self, row: usize) -> Vec<&'a str> {
        self.need(row);
        if self.kind() != b'l' {
            self.end_as_other("lists");
        }
        let (items, data) = (self.frame.long(self.at + 32), self.frame.long(self.at + 40));
        (self.frame.int(self.values() + 4 * row)..self.frame.int(self.values() + 4 * row + 4))
            .map(|i| self.frame.int(items + 4 * i)..self.frame.int(items + 4 * i + 4))
            .map(|place| self.frame.text(data + place.start, place.len()))
            .collect()
    }
}

/// Answers a request with one table of one column of texts, which is what most rankers need.
pub fn answer(table: &str, column: &str, texts: &[&str]) {
    let mut starts = vec![0u32];
    for text in texts {
        starts.push(starts[starts.len() - 1] + text.len() as u32);
    }
    let starts: Vec<u8> = starts.iter().flat_map(|start| start.to_le_bytes()).collect();
    let rows = (texts.len() as u32).to_le_bytes();
    let parts: [&[u8]; 6] =
        [table.as_bytes(), &[[0; 4], rows].concat(), &[0; 56], column.as_bytes(), &starts, &texts.concat().into_bytes()];
    let (mut out, mut at) = (vec![0u8; 72], Vec::new());
    for part in parts {
        at.push(out.len() as u64);
        out.extend(part);
        out.resize((out.len() + 7) / 8 * 8, 0);
    }
    let mut put = |at: u64, bytes: &[u8]| out[at as usize..at as usize + bytes.len()].copy_from_slice(bytes);
    let one = 1u32.to_le_bytes();
    // The frame's header, its table, and its column, as the page has them.
    put(0, b"HFREC001");
    put(16, &[one, one].concat());
    put(24, &32u64.to_le_bytes());
    put(32, &at[0].to_le_bytes());
    put(40, &[(table.len() as u32).to_le_bytes(), rows, one].concat());
    put(56, &[at[2].to_le_bytes(), at[1].to_le_bytes()].concat());
    put(at[2], &at[3].to_le_bytes());
    put(at[2] + 8, &[(column.len() as u32).to_le_bytes(), (b't' as u32).to_le_bytes()].concat());
    put(at[2] + 24, &[at[4].to_le_bytes(), at[5].to_le_bytes(), at[5].to_le_bytes()].concat());
    put(at[2] + 52, &(texts.concat().len() as u32).to_le_bytes());
    let size = out.len() as u64;
    out[8..16].copy_from_slice(&size.to_le_bytes());
    write(1, &out);
}
