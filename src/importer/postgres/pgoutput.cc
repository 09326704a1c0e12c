#include "importer/postgres/pgoutput.h"

namespace holdfast::importer::postgres {
namespace {

using MessageKind = ReplicationMessage::Kind;

ByteView take_string(ByteReader& in) {
  const ByteView text = in.take(ByteReader(in).take(in.left()).find('\0'));
  in.u8();
  return text;
}

void take_tuple(ByteReader& in, std::vector<Cell>& out) {
  for (unsigned left = in.u16(); left > 0 && in.ok(); --left) {
    const std::uint8_t kind = in.u8();
    if (kind != 't' && kind != 'n' && kind != 'u') return in.fail();
    out.push_back(kind == 't' ? Cell{in.take(in.u32())} : Cell{{}, true});
  }
}

void take_change(ByteReader& in, std::uint8_t operation, ReplicationMessage& out) {
  out.tables.push_back(in.u32());
  std::uint8_t tuple = in.u8();
  if (operation != 'I' && (tuple == 'K' || tuple == 'O')) {
    take_tuple(in, out.old_row);
    if (operation == 'D') return;
    tuple = in.u8();
  }
  if (tuple != 'N' || operation == 'D') return in.fail();
  take_tuple(in, out.new_row);
}

void take_relation(ByteReader& in, ReplicationMessage& out) {
  out.tables.push_back(in.u32());
  take_string(in);  // schema
  take_string(in);  // table
  in.u8();          // replica identity
  for (unsigned left = in.u16(); left > 0 && in.ok(); --left) {
    const bool is_key = (in.u8() & 1) != 0;
    out.columns.push_back({take_string(in), in.u32(), is_key});
    in.u32();  // type modifier
  }
}

MessageKind take_logical_message(ByteReader& in, ReplicationMessage& out) {
  switch (const std::uint8_t type = in.u8()) {
    case 'B':
      in.take(16);  // final position, time
      out.transaction = in.u32();
      return MessageKind::begin;
    case 'C':
      in.take(9);  // flags, position of the commit record
      out.position = in.u64();
      in.u64();  // time
      return MessageKind::commit;
    case 'R':
      take_relation(in, out);
      return MessageKind::relation;
    case 'I':
    case 'U':
    case 'D':
      take_change(in, type, out);
      return MessageKind::change;
    case 'T': {
      std::uint32_t left = in.u32();
      for (in.u8(); left > 0 && in.ok(); --left) out.tables.push_back(in.u32());
      return MessageKind::truncate;
    }
    case 'O':
    case 'Y':
      in.take(in.left());
      break;
    default:
      in.fail();
  }
  return MessageKind::other;
}

}  // namespace

bool parse_replication_message(ByteView payload, ReplicationMessage& out) {
  out.tables.clear();
  out.columns.clear();
  out.old_row.clear();
  out.new_row.clear();
  ByteReader in(payload);
  const std::uint8_t type = in.u8();
  if (type == 'k') {
    out.kind = MessageKind::keepalive;
    out.position = in.u64();
    in.take(9);  // time, request for a reply
    return in.done();
  }
  in.take(24);  // two positions, time
  out.kind = take_logical_message(in, out);
  return type == 'w' && in.done();
}

Bytes status_update(Lsn position, UnixMillis now) {
  constexpr UnixMillis kYear2000 = 946'684'800'000;
  Bytes out = "r";
  for (int copy = 0; copy < 3; ++copy) put_u64(out, position);  // written, flushed, applied
  put_u64(out, static_cast<std::uint64_t>(now - kYear2000) * 1000);
  return out + '\1';
}

}  // namespace holdfast::importer::postgres
