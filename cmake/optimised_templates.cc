// The quick build optimises this file alone. The linker keeps the first copy of each function, so every program uses
// these. Without them, a string's size() alone would be several calls deep.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// NOLINTBEGIN(bugprone-std-namespace-modification): libstdc++ allows these instantiations.
template class std::basic_string<char>;
template class std::basic_string_view<char>;
template class __gnu_cxx::__normal_iterator<char*, std::string>;
template class __gnu_cxx::__normal_iterator<const char*, std::string>;
template std::string::basic_string(const char*, const std::allocator<char>&);
template class std::vector<std::string>;
template class std::vector<std::string_view>;
template class std::vector<std::uint32_t>;
template class std::vector<std::uint64_t>;
template struct std::array<std::uint8_t, 16>;
template struct std::array<std::uint8_t, 32>;
// NOLINTEND(bugprone-std-namespace-modification)
