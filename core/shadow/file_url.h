// The URL by which one device downloads the file of one command. It has the form
// BASE/files/DEVICE/COMMAND/END/SIGNATURE/FILE (docs/formats/shadows.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/shadow/model.h"

namespace causeway::shadow {

inline constexpr std::string_view kFileUrlPath = "/files/";

struct FileUrl {
    std::string device;   // the device's key
    std::string command;  // the command's id
    // When the command was going to expire, in seconds since 1970. If the clock has been corrected
    // since, only Query::Kind::kFileCommand knows whether the command is still open.
    std::uint64_t ends_s = 0;
    std::uint64_t file = 0;  // a JobFile::id
    std::string signature;

    // Whether this key made the signature for all other members.
    [[nodiscard]] bool is_signed_by(std::string_view key) const;
};

[[nodiscard]] std::string make_file_url(const JobFile& file, std::string_view device,
                                        std::string_view command, std::uint64_t ends_s);
// Reads the last five segments of a URL or its path, which must have no query. Returns nullopt if
// they have another form. It verifies nothing.
[[nodiscard]] std::optional<FileUrl> parse_file_url(std::string_view path);

}  // namespace causeway::shadow
