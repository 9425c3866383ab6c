// The sealing keys of a node, and which of them its cluster has agreed on. Whoever proposes a value
// with a secret seals it here first, and whoever reads one opens it, so apply never needs a key
// (docs/decisions/0044-sealing.md). Thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/keyring/key.h"

namespace causeway::keyring {

// The sealing keys that a cluster has agreed on. It is a document of the control group.
struct Agreement {
    // The first key seals, and values may still be sealed with the others. Empty: there is none.
    std::vector<std::string> ids;
    // Every value is sealed with the first key, and no node holds an earlier form of one.
    bool finished = false;

    [[nodiscard]] std::string key() const { return ids.empty() ? std::string() : ids.front(); }
    bool operator==(const Agreement&) const = default;
};
[[nodiscard]] std::string to_text(const Agreement& agreement);
[[nodiscard]] Agreement agreement_of(std::string_view text);

// Empty if the keys with the ids `given` open all that was stored under `agreement`. Otherwise a
// text that names the missing key and the remedy, to follow a subject such as "the backup ".
[[nodiscard]] std::string lack_of_keys(const Agreement& agreement,
                                       const std::vector<std::string>& given);

// The places that sealed values are bound to. Other places are made where they are used.
[[nodiscard]] std::string place_of_record(std::string_view key);
[[nodiscard]] std::string place_of_queue(std::string_view name);
[[nodiscard]] std::string place_of_backed_up_rules(std::string_view file);

class Keyring {
public:
    // Effect: sets the node's keys; it wants to seal with the first. Keys that were given earlier
    // still open values until the process ends.
    void give(const std::vector<Key>& keys);
    [[nodiscard]] std::vector<std::string> given() const;

    // Effect: values are sealed with the agreed key from now on. Error, and nothing has changed: a
    // key is missing, as lack_of_keys() says.
    Result<> follow(const Agreement& agreement);
    [[nodiscard]] Agreement agreement() const;

    // Returns what is to be stored, which is `clear` itself while no key is agreed on.
    [[nodiscard]] std::string seal(std::string_view place, std::string_view clear) const;
    // Like seal(), for a command that apply refuses above `bytes_max`. Refused commands are logged
    // too, so a value that is too large is replaced by as many zeros.
    [[nodiscard]] std::string seal_within(std::size_t bytes_max, std::string_view place,
                                          std::string_view clear) const;
    // Effect: replaces a sealed value by its clear text, and leaves any other alone. Returns false
    // and changes nothing if the key is missing, or the value is damaged or of another place.
    bool open(std::string_view place, std::string& stored) const;

private:
    [[nodiscard]] const Key* find(const std::string& id) const;

    mutable std::mutex mutex_;
    std::map<std::string, Key> keys_;  // None is changed or removed, so find() may lend them out.
    std::vector<std::string> given_;
    Agreement agreement_;
};

}  // namespace causeway::keyring
