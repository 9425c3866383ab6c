// The placeholders in the document of a job (docs/devices/commands.md). They are ${device}, ${url}
// and AWS's ${aws:iot:s3-presigned-url:…}, which stands for ${url}. A further $ in front of one is
// dropped, and keeps it as text. Pure; any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace causeway::shadow {

inline constexpr std::size_t kPlaceholdersMax = 16;  // in one document

struct Placeholders {
    std::size_t all = 0;  // with those that are kept as text
    std::size_t urls = 0;
};
// In both functions `json` is valid JSON that writes $, { and } without escapes.
[[nodiscard]] Placeholders count_placeholders(std::string_view json);
// Returns valid JSON. `device` is the device's key, and ${device} becomes its name. With an empty
// `url`, the placeholders for that stay.
[[nodiscard]] std::string filled_document(std::string_view json, std::string_view device,
                                          std::string_view url);

}  // namespace causeway::shadow
