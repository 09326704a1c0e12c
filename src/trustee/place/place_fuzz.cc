#include <cstdint>

#include "trustee/place/address.h"
#include "trustee/place/reader.h"
#include "trustee/place/workdir_files.h"

/// A name is that of its object, a list survives its encoding, and no file's name is absolute.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  const ByteView in(reinterpret_cast<const char*>(data), size);
  if (const auto object = place::Object::parse(in, 0)) HF_ASSERT(object->name() == in);
  if (const auto address = place::Address::parse(in)) HF_ASSERT(!address->path.empty());
  if (const auto list = place::Backup::decode(in)) HF_ASSERT(place::Backup::decode(list->encode()).has_value());
  static_cast<void>(place::Records::decode(in).has_value());
  for (const auto& file : place::decode_workdir(in).value_or(std::vector<place::WorkdirFile>()))
    HF_ASSERT(!file.name.starts_with('/'));
  return 0;
}
