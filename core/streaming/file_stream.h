// From level 22 on, each stored file is a stream of one partition that users cannot name
// (docs/formats/files.md). This header has what apply and the gateways must agree on. Pure; any
// thread.
#pragma once

#include <cstddef>
#include <string_view>

#include "core/streaming/model.h"

namespace causeway::streaming {

// The name of a file's stream is this prefix and the file's name. It sorts before the name of every
// other stream. ListStreams lists files only if `after` has this prefix, and then only those whose
// home is the set that is asked.
inline constexpr std::string_view kFileStreamPrefix = "$file:";
// FindStream also takes this prefix followed by a stream's id in decimal digits.
inline constexpr std::string_view kStreamIdPrefix = "$id:";
inline constexpr std::size_t kUploadsMax = 64;  // per set

[[nodiscard]] constexpr bool is_file_stream(std::string_view name) {
    return name.starts_with(kFileStreamPrefix);
}

// A file's stream deletes no records, so its two limits of retention have other meanings.
// `retention_bytes` is the file's size. `retention_ms` marks an unfinished upload, whose stream is
// deleted when it has got no block for that long. A Define that sets it to 0 deletes the stream.
[[nodiscard]] inline bool is_upload(const Definition& stream) {
    return is_file_stream(stream.name) && stream.settings.retention_ms.has_value();
}

}  // namespace causeway::streaming
