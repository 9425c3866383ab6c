#include "gateway/admin/sessions/handles.h"

#include <utility>

#include <absl/strings/ascii.h>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/io/http_message.h"

namespace causeway::sessions {
namespace {

constexpr std::size_t kDigestDigits = 32;

}  // namespace

std::string handle_of(std::string_view text) {
    if (text.size() > kShortBytesMax) {
        return "@" + to_hex(crypto::sha256(text)).substr(0, kDigestDigits);
    }
    std::string handle = text == "." || text == ".." ? "@" : "";
    for (const char byte : text) {
        if (absl::ascii_isalnum(byte) || byte == '-' || byte == '_' || byte == '.') {
            handle += byte;
        } else {
            append_percent(byte, handle);
        }
    }
    return handle;
}

bool is_digest_handle(std::string_view handle) {
    return handle.size() == 1 + kDigestDigits && handle.starts_with('@') &&
           from_hex(handle.substr(1));
}

std::string Handles::show(std::string_view text) {
    std::string handle = handle_of(text);
    if (text.size() > kShortBytesMax && !young_.contains(handle)) {
        if (young_bytes_ + text.size() > bytes_max_ / 2) {
            old_ = std::exchange(young_, {});
            young_bytes_ = 0;
        }
        young_.emplace(handle, text);
        young_bytes_ += text.size();
    }
    return handle;
}

std::optional<std::string> Handles::text_of(std::string_view handle) const {
    if (!is_digest_handle(handle)) {
        return io::percent_decode(handle.substr(handle == "@." || handle == "@.." ? 1 : 0));
    }
    for (const Texts* texts : {&young_, &old_}) {
        if (const auto found = texts->find(handle); found != texts->end()) {
            return found->second;
        }
    }
    return std::nullopt;
}

}  // namespace causeway::sessions
