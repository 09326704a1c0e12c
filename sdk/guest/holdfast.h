/* Reading records, and writing an answer, in a sealed module; C99 with the compiler's usual extensions, header-only.
 * The layout and what a module may do: docs/develop/sealed-modules.md. What the trustee sends is well-formed, so only the
 * frame's mark and length are looked at here. Memory that is asked for is not given back: a module runs once. */
#ifndef HOLDFAST_H
#define HOLDFAST_H

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* What a column holds: how hf_number, hf_text and hf_item answer for it. */
enum {
  HF_TEXT = 't', HF_INTEGER = 'i', HF_DECIMAL = 'd', HF_BOOLEAN = 'b', HF_DATE = 'D', HF_TIME = 'T',
  HF_DURATION = 'u', HF_BYTES = 'x', HF_TEXT_LIST = 'l'
};
enum { HF_INPUT = 0, HF_OUTPUT = 1, HF_LOG = 2 };  /* file descriptors, all that there are */

typedef struct { char magic[8]; uint64_t size; uint32_t subjects, tables; uint64_t tables_offset; } hf_frame;
typedef struct { uint64_t name_offset; uint32_t name_size, rows, columns, zero; uint64_t columns_offset, starts_offset; } hf_table;
typedef struct {
  uint64_t name_offset; uint32_t name_size, type;
  uint64_t present_offset, values_offset, items_offset, data_offset; uint32_t items, data_size;
} hf_column;
typedef struct { const char* data; uint32_t size; } hf_string;

static inline const void* hf_at(const hf_frame* f, uint64_t offset) { return (const char*)f + (size_t)offset; }

#ifdef __wasm__
/* wasi-libc's stdio wants these, and a sealed module may not import them: answered here, so that printf to stderr works.
 * Weak, so that every file of a module may include this. */
#ifdef __cplusplus
extern "C" {
#endif
#define HF_WASI(name) __attribute__((weak)) int32_t __imported_wasi_snapshot_preview1_##name
HF_WASI(fd_close)(int32_t fd) { return fd > HF_LOG ? 8 : 0; } /* EBADF */
HF_WASI(fd_seek)(int32_t fd, int64_t by, int32_t whence, int32_t to) { return (void)fd, (void)by, (void)whence, (void)to, 70; } /* ESPIPE */
HF_WASI(fd_fdstat_get)(int32_t fd, int32_t stat) { /* a stream that may be read and written */
  memset((void*)(uintptr_t)(uint32_t)stat, 0, 24);
  *(uint8_t*)(uintptr_t)(uint32_t)stat = 6;
  *(uint64_t*)(uintptr_t)(uint32_t)(stat + 8) = (1u << 1) | (1u << 6);
  return fd > HF_LOG ? 8 : 0;
}
#ifdef __cplusplus
}
#endif
#endif

/* Reads `size` bytes; 1, or 0 when fewer came. */
static inline int hf_read_all(int fd, void* to, size_t size) {
  for (size_t got = 0; got < size;) {
    ssize_t n = read(fd, (char*)to + got, size - got);
    if (n <= 0) return 0;
    got += (size_t)n;
  }
  return 1;
}
/* Writes to the output; 0 when the trustee took no more. */
static inline int hf_write_all(const void* from, size_t size) {
  for (size_t put = 0; put < size;) {
    ssize_t n = write(HF_OUTPUT, (const char*)from + put, size - put);
    if (n <= 0) return 0;
    put += (size_t)n;
  }
  return 1;
}
/* The next frame of the input into *memory (grown as needed, *room bytes; begin with NULL and 0); NULL at the end.
 * Without memory for it the run traps: half an input must not pass for the whole. */
static inline const hf_frame* hf_next_frame(void** memory, size_t* room) {
  hf_frame head;
  if (!hf_read_all(HF_INPUT, &head, sizeof head) || memcmp(head.magic, "HFREC001", 8) != 0) return NULL;
  if (head.size > *room) {
    void* grown = realloc(*memory, (size_t)head.size);
    if (!grown) abort();
    *memory = grown;
    *room = (size_t)head.size;
  }
  memcpy(*memory, &head, sizeof head);
  return hf_read_all(HF_INPUT, (char*)*memory + sizeof head, (size_t)head.size - sizeof head) ? (hf_frame*)*memory : NULL;
}

/* Ends the run, and says in its log why: what was asked for is not there, and what is. A name that goes on as NULL would read
 * from the beginning of memory, and answer nonsense. */
static __attribute__((noreturn, cold, unused)) void hf_end_without(const hf_frame* f, const hf_table* t, const char* name) {
  hf_string parts[] = {{"holdfast: table ", 16}, {NULL, 0}, {" has no column '", 16}, {name, (uint32_t)strlen(name)}};
  if (t) {
    parts[1].data = (const char*)hf_at(f, t->name_offset), parts[1].size = t->name_size;
  } else {
    parts[0].size = 10, parts[2].data = "there is no table '", parts[2].size = 19;
  }
  for (int i = 0; i < 4; ++i) (void)!write(HF_LOG, parts[i].data, parts[i].size);
  (void)!write(HF_LOG, "'; the agreement lets this module read:", 39);
  const uint32_t count = t ? t->columns : f->tables;
  for (uint32_t i = 0; i < count; ++i) {
    const hf_table* table = (const hf_table*)hf_at(f, f->tables_offset) + i;
    const hf_column* column = t ? (const hf_column*)hf_at(f, t->columns_offset) + i : NULL;
    (void)!write(HF_LOG, i ? ", " : " ", i ? 2 : 1);
    (void)!write(HF_LOG, hf_at(f, column ? column->name_offset : table->name_offset), column ? column->name_size : table->name_size);
  }
  (void)!write(HF_LOG, "\n", 1);
  abort();
}
/* Where `c` lies in the frame: its table. NULL for a copy of a column. */
static inline const hf_table* hf_table_of(const hf_frame* f, const hf_column* c) {
  const hf_table* t = (const hf_table*)hf_at(f, f->tables_offset);
  for (uint32_t i = 0; i < f->tables; ++i) {
    const hf_column* first = (const hf_column*)hf_at(f, t[i].columns_offset);
    if (c >= first && c < first + t[i].columns) return &t[i];
  }
  return NULL;
}
static __attribute__((cold, unused)) void hf_log_text(const char* text) { (void)!write(HF_LOG, text, strlen(text)); }
static __attribute__((cold, unused)) void hf_log_number(uint32_t number) {
  char digits[10];
  size_t at = sizeof digits;
  do digits[--at] = (char)('0' + number % 10);
  while ((number /= 10) != 0);
  (void)!write(HF_LOG, digits + at, sizeof digits - at);
}
/* "holdfast: column 'watched' of table views" */
static __attribute__((cold, unused)) void hf_log_column(const hf_frame* f, const hf_column* c) {
  const hf_table* t = hf_table_of(f, c);
  hf_log_text("holdfast: column '");
  (void)!write(HF_LOG, hf_at(f, c->name_offset), c->name_size);
  hf_log_text(t ? "' of table " : "'");
  if (t) (void)!write(HF_LOG, hf_at(f, t->name_offset), t->name_size);
}
/* Ends the run that reads a row behind the last: what lies there belongs to something else. */
static __attribute__((noreturn, cold, unused)) void hf_end_behind(const hf_frame* f, const hf_column* c, uint32_t row, uint32_t rows) {
  hf_log_column(f, c);
  hf_log_text(" has ");
  hf_log_number(rows);
  hf_log_text(rows == 1 ? " row, and row " : " rows, and row ");
  hf_log_number(row);
  hf_log_text(" was read; the first is row 0\n");
  abort();
}
/* Ends the run that reads, say, a text as `wanted`, "numbers". */
static __attribute__((noreturn, cold, unused)) void hf_end_as_other(const hf_frame* f, const hf_column* c, const char* wanted) {
  static const char* const names[] = {"ttexts", "iwhole numbers", "ddecimals", "btrue or false", "Ddates", "Ttimes", "udurations",
                                      "xbytes", "llists of texts"};
  const char* holds = "?something else";
  for (size_t i = 0; i < sizeof names / sizeof *names; ++i) {
    if ((uint32_t)names[i][0] == c->type) holds = names[i];
  }
  hf_log_column(f, c);
  hf_log_text(" holds ");
  hf_log_text(holds + 1);
  hf_log_text(", and was read as ");
  hf_log_text(wanted);
  hf_log_text("\n");
  abort();
}
/* As above, where the name is not known any more. */
static __attribute__((noreturn, cold, unused)) void hf_end_at_null(void) {
  static const char why[] = "holdfast: a table or column that is NULL was read; hf_need_table and hf_need_column say which\n";
  (void)!write(HF_LOG, why, sizeof why - 1);
  abort();
}

/* By name; NULL when there is none, which is for what an agreement may leave out. */
static inline const hf_table* hf_find_table(const hf_frame* f, const char* name) {
  const hf_table* t = (const hf_table*)hf_at(f, f->tables_offset);
  for (uint32_t i = 0; i < f->tables; ++i) {
    if (t[i].name_size == strlen(name) && memcmp(hf_at(f, t[i].name_offset), name, t[i].name_size) == 0) return &t[i];
  }
  return NULL;
}
static inline const hf_column* hf_find_column(const hf_frame* f, const hf_table* t, const char* name) {
  if (!t) return NULL;
  const hf_column* c = (const hf_column*)hf_at(f, t->columns_offset);
  for (uint32_t i = 0; i < t->columns; ++i) {
    if (c[i].name_size == strlen(name) && memcmp(hf_at(f, c[i].name_offset), name, c[i].name_size) == 0) return &c[i];
  }
  return NULL;
}
/* By name. Where there is none the run ends, and its log names those that there are. */
static inline const hf_table* hf_need_table(const hf_frame* f, const char* name) {
  const hf_table* t = hf_find_table(f, name);
  if (!t) hf_end_without(f, NULL, name);
  return t;
}
static inline const hf_column* hf_need_column(const hf_frame* f, const hf_table* t, const char* name) {
  if (!t) hf_end_at_null();
  const hf_column* c = hf_find_column(f, t, name);
  if (!c) hf_end_without(f, t, name);
  return c;
}

/* Ends the run unless the column has this row. */
static inline void hf_need_row(const hf_frame* f, const hf_column* c, uint32_t row) {
  if (!c) hf_end_at_null();
  const hf_table* t = hf_table_of(f, c);
  if (t && row >= t->rows) hf_end_behind(f, c, row, t->rows);
}

/* The first row of subject `s`, counted from 0; that of s + 1 is behind its last. */
static inline uint32_t hf_first_row(const hf_frame* f, const hf_table* t, uint32_t s) {
  if (!t) hf_end_at_null();
  if (s > f->subjects) {
    hf_log_text("holdfast: the first row of a subject was read who is not in this frame\n");
    abort();
  }
  return ((const uint32_t*)hf_at(f, t->starts_offset))[s];
}
static inline int hf_present(const hf_frame* f, const hf_column* c, uint32_t row) {
  hf_need_row(f, c, row);
  return !c->present_offset || (((const uint64_t*)hf_at(f, c->present_offset))[row / 64] >> (row % 64) & 1);
}
/* integer; time and duration in ms; date in days since 1970; boolean; a decimal's digits (hf_scale of them behind the point) */
static inline int64_t hf_number(const hf_frame* f, const hf_column* c, uint32_t row) {
  hf_need_row(f, c, row);
  const void* values = hf_at(f, c->values_offset);
  switch (c->type) {
    case HF_BOOLEAN: return ((const uint8_t*)values)[row];
    case HF_DATE: return ((const int32_t*)values)[row];
    case HF_INTEGER: case HF_DECIMAL: case HF_TIME: case HF_DURATION: return ((const int64_t*)values)[row];
    default: hf_end_as_other(f, c, "numbers");
  }
}
static inline int hf_scale(const hf_frame* f, const hf_column* c, uint32_t row) {
  hf_need_row(f, c, row);
  if (c->type != HF_DECIMAL) hf_end_as_other(f, c, "decimals");
  return ((const uint8_t*)hf_at(f, c->items_offset))[row];
}
/* text and bytes; not ended by a zero */
static inline hf_string hf_text(const hf_frame* f, const hf_column* c, uint32_t row) {
  hf_need_row(f, c, row);
  if (c->type != HF_TEXT && c->type != HF_BYTES) hf_end_as_other(f, c, "texts");
  const uint32_t* starts = (const uint32_t*)hf_at(f, c->values_offset);
  hf_string out = {(const char*)hf_at(f, c->data_offset) + starts[row], starts[row + 1] - starts[row]};
  return out;
}
/* list of text */
static inline uint32_t hf_items(const hf_frame* f, const hf_column* c, uint32_t row) {
  hf_need_row(f, c, row);
  if (c->type != HF_TEXT_LIST) hf_end_as_other(f, c, "lists");
  const uint32_t* starts = (const uint32_t*)hf_at(f, c->values_offset);
  return starts[row + 1] - starts[row];
}
static inline hf_string hf_item(const hf_frame* f, const hf_column* c, uint32_t row, uint32_t index) {
  if (index >= hf_items(f, c, row)) {
    hf_log_column(f, c);
    hf_log_text(" has fewer texts in this row\n");
    abort();
  }
  const uint32_t* item = (const uint32_t*)hf_at(f, c->items_offset) + ((const uint32_t*)hf_at(f, c->values_offset))[row] + index;
  hf_string out = {(const char*)hf_at(f, c->data_offset) + item[0], item[1] - item[0]};
  return out;
}

/* Answers with one table of one column of texts, which is what most rankers need; `holdfast.hpp` writes any. 0: failed. */
static inline int hf_answer_texts(const char* table, const char* column, const hf_string* rows, uint32_t count) {
  uint64_t used[6] = {strlen(table), 8, sizeof(hf_column), strlen(column), 4 * ((uint64_t)count + 1), 0};
  uint64_t at[7] = {sizeof(hf_frame) + sizeof(hf_table)};
  for (uint32_t i = 0; i < count; ++i) used[5] += rows[i].size;
  for (int i = 0; i < 6; ++i) at[i + 1] = (at[i] + used[i] + 7) / 8 * 8;
  char* out = (char*)calloc(1, (size_t)at[6]);
  if (!out || used[5] > UINT32_MAX) {
    free(out);
    return 0;
  }
  hf_frame head = {{'H', 'F', 'R', 'E', 'C', '0', '0', '1'}, at[6], 1, 1, sizeof(hf_frame)};
  hf_table t = {at[0], (uint32_t)used[0], count, 1, 0, at[2], at[1]};
  hf_column c = {at[3], (uint32_t)used[3], HF_TEXT, 0, at[4], at[5], at[5], 0, (uint32_t)used[5]};
  memcpy(out, &head, sizeof head);
  memcpy(out + sizeof head, &t, sizeof t);
  memcpy(out + at[0], table, (size_t)used[0]);
  ((uint32_t*)(void*)(out + at[1]))[1] = count;
  memcpy(out + at[2], &c, sizeof c);
  memcpy(out + at[3], column, (size_t)used[3]);
  uint32_t* starts = (uint32_t*)(void*)(out + at[4]);
  for (uint32_t i = 0; i < count; ++i) {
    memcpy(out + at[5] + starts[i], rows[i].data, rows[i].size);
    starts[i + 1] = starts[i] + rows[i].size;
  }
  int sent = hf_write_all(out, (size_t)at[6]);
  free(out);
  return sent;
}

#endif
