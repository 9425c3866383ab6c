// One sealing key, its text, and the bytes of a sealed value (docs/formats/sealing.md). Pure; any
// thread.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace causeway::keyring {

inline constexpr std::size_t kKeyBytes = 32;
inline constexpr std::size_t kKeysMax = 256;

class Key {
public:
    // Precondition: `bytes` has kKeyBytes.
    explicit Key(std::string_view bytes);

    // 16 hexadecimal digits, which tell nothing of the key.
    [[nodiscard]] const std::string& id() const { return id_; }

    // The result opens only under the same `place`. The same arguments give the same bytes, so
    // apply still recognizes a change that is repeated. A text of 4 KiB or more comes out shorter
    // than it was, and so fits wherever it did before.
    [[nodiscard]] std::string seal(std::string_view place, std::string_view clear) const;
    // Returns nullopt if `sealed` was made with another key or for another place, or was changed.
    [[nodiscard]] std::optional<std::string> open(std::string_view place,
                                                  std::string_view sealed) const;

private:
    std::string id_;
    std::string cipher_key_;
    std::string nonce_key_;
};

[[nodiscard]] bool is_sealed(std::string_view stored);
// The id of the key that sealed `stored`; empty if `stored` is not sealed.
[[nodiscard]] std::string key_id_of(std::string_view stored);

// Returns the keys of a text in their order, at least one. The error names the line, and repeats
// nothing of it.
Result<std::vector<Key>> parse_keys(std::string_view text);
// A key as parse_keys() reads it. Precondition: `bytes` has kKeyBytes.
[[nodiscard]] std::string key_text(std::string_view bytes);

}  // namespace causeway::keyring
