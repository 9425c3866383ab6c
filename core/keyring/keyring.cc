#include "core/keyring/keyring.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

namespace causeway::keyring {

std::string to_text(const Agreement& agreement) {
    return (agreement.finished ? "sealed " : "sealing ") + absl::StrJoin(agreement.ids, " ");
}

Agreement agreement_of(std::string_view text) {
    const std::vector<std::string> words =
        absl::StrSplit(std::string(text.substr(0, text.find('\n'))), ' ');
    return {{words.begin() + 1, words.end()}, words.front() == "sealed"};
}

std::string lack_of_keys(const Agreement& agreement, const std::vector<std::string>& given) {
    const auto missing =
        std::find_if(agreement.ids.begin(), agreement.ids.end(), [&given](const std::string& id) {
            return std::count(given.begin(), given.end(), id) == 0;
        });
    if (missing == agreement.ids.end()) {
        return {};
    }
    const std::string needs = "has secrets that are sealed with key " + *missing;
    if (given.empty()) {
        return needs +
               ", and no sealing key is given: name the file that holds it as sealing.key_file, or "
               "set CAUSEWAY_SEALING_KEY";
    }
    return needs + ", which is not among the given keys (" + absl::StrJoin(given, ", ") +
           "): add it to them, on a line of its own";
}

std::string place_of_record(std::string_view key) { return std::string("record ").append(key); }

std::string place_of_queue(std::string_view name) { return std::string("queue ").append(name); }

std::string place_of_backed_up_rules(std::string_view file) {
    return std::string("rules_dir ").append(file);
}

void Keyring::give(const std::vector<Key>& keys) {
    const std::lock_guard lock(mutex_);
    given_.clear();
    for (const Key& key : keys) {
        given_.push_back(key.id());
        keys_.emplace(key.id(), key);
    }
}

std::vector<std::string> Keyring::given() const {
    const std::lock_guard lock(mutex_);
    return given_;
}

Result<> Keyring::follow(const Agreement& agreement) {
    const std::lock_guard lock(mutex_);
    if (!std::all_of(agreement.ids.begin(), agreement.ids.end(),
                     [this](const std::string& id) { return keys_.contains(id); })) {
        return fail(lack_of_keys(agreement, given_));
    }
    agreement_ = agreement;
    return {};
}

Agreement Keyring::agreement() const {
    const std::lock_guard lock(mutex_);
    return agreement_;
}

const Key* Keyring::find(const std::string& id) const {
    const std::lock_guard lock(mutex_);
    const auto found = keys_.find(id);
    return found == keys_.end() ? nullptr : &found->second;
}

std::string Keyring::seal(std::string_view place, std::string_view clear) const {
    return seal_within(clear.size(), place, clear);
}

std::string Keyring::seal_within(std::size_t bytes_max, std::string_view place,
                                 std::string_view clear) const {
    const Key* key = find(agreement().key());
    if (key == nullptr) {
        return std::string(clear);
    }
    return clear.size() > bytes_max ? std::string(clear.size(), '\0') : key->seal(place, clear);
}

bool Keyring::open(std::string_view place, std::string& stored) const {
    if (!is_sealed(stored)) {
        return true;
    }
    const Key* key = find(key_id_of(stored));
    auto clear = key == nullptr ? std::nullopt : key->open(place, stored);
    if (!clear) {
        return false;
    }
    stored = std::move(*clear);
    return true;
}

}  // namespace causeway::keyring
