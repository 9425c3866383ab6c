#include "core/shadow/file_url.h"

#include <array>
#include <utility>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/shadow/topics.h"

namespace causeway::shadow {
namespace {

// A device's name may be "..", or have bytes that small clients mangle, so it stands in base64.
std::string signed_segments(const FileUrl& url) {
    return concat(to_base64url(url.device), "/", url.command, "/", url.ends_s, "/");
}

std::string signature_of(const FileUrl& url, std::string_view key) {
    constexpr std::size_t kSignatureBytes = 18;  // In base64 these leave no spare bits.
    const std::string mac =
        crypto::hmac(crypto::Digest::kSha256, key, concat(signed_segments(url), url.file));
    return to_base64url(std::string_view(mac).substr(0, kSignatureBytes));
}

}  // namespace

bool FileUrl::is_signed_by(std::string_view key) const {
    return !key.empty() && crypto::equal_secrets(signature, signature_of(*this, key));
}

std::string make_file_url(const JobFile& file, std::string_view device, std::string_view command,
                          std::uint64_t ends_s) {
    const FileUrl url{std::string(device), std::string(command), ends_s, file.id, {}};
    return concat(file.base_url, kFileUrlPath, signed_segments(url), signature_of(url, file.key),
                  "/", file.id);
}

std::optional<FileUrl> parse_file_url(std::string_view path) {
    std::array<std::string_view, 5> from_end;
    for (std::string_view& segment : from_end) {
        const std::size_t slash = path.rfind('/');
        if (slash == std::string_view::npos) {
            return std::nullopt;
        }
        segment = path.substr(slash + 1);
        path = path.substr(0, slash);
    }
    const auto [file_id, signature, end, command, encoded_device] = from_end;
    auto device = from_base64url(encoded_device);
    const auto ends_s = whole_number(end);
    const auto file = whole_number(file_id);
    if (!device || !is_addressable(*device) || !is_name(command) || !ends_s || !file) {
        return std::nullopt;
    }
    return FileUrl{std::move(*device), std::string(command), *ends_s, *file,
                   std::string(signature)};
}

}  // namespace causeway::shadow
