// The files of bundle/ as a part of the program. embed.cmake writes the definition.
#pragma once

#include <span>
#include <string_view>

namespace causeway::console {

struct File {
    std::string_view name;
    std::string_view hash;  // Of `plain`, in hexadecimal digits.
    std::string_view plain;
    std::string_view gzip;
};

std::span<const File> embedded_files();

}  // namespace causeway::console
