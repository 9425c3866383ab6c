#include "cluster/control/documents.h"

#include <algorithm>

#include "core/base/check.h"

namespace causeway::control {

std::size_t Documents::lower_bound_index(const key_type& key) const {
    const auto is_before = [&key](const auto& entry) { return entry->first < key; };
    return static_cast<std::size_t>(
        std::partition_point(sorted_entries_.begin(), sorted_entries_.end(), is_before) -
        sorted_entries_.begin());
}

Documents::Iterator Documents::lower_bound(const key_type& key) const {
    return Iterator(sorted_entries_.data() + lower_bound_index(key));
}

Documents::Iterator Documents::find(const key_type& key) const {
    const Iterator found = lower_bound(key);
    return found != end() && found->first == key ? found : end();
}

const Document& Documents::at(const key_type& key) const {
    const Iterator found = find(key);
    CW_CHECK(found != end(), "the caller knows that the document is there");
    return found->second;
}

Document& Documents::operator[](const key_type& key) {
    emplace(key, {});
    auto& entry = sorted_entries_[lower_bound_index(key)];
    const auto own = std::make_shared<value_type>(*entry);
    entry = own;
    return own->second;
}

std::pair<Documents::Iterator, bool> Documents::emplace(key_type key, Document document) {
    const std::size_t index = lower_bound_index(key);
    const bool is_new = index == sorted_entries_.size() || sorted_entries_[index]->first != key;
    if (is_new) {
        sorted_entries_.insert(
            sorted_entries_.begin() + static_cast<std::ptrdiff_t>(index),
            std::make_shared<const value_type>(std::move(key), std::move(document)));
    }
    return {Iterator(sorted_entries_.data() + index), is_new};
}

void Documents::erase(const key_type& key) {
    if (contains(key)) {
        sorted_entries_.erase(sorted_entries_.begin() +
                              static_cast<std::ptrdiff_t>(lower_bound_index(key)));
    }
}

std::vector<Documents::key_type> Documents::keys_changed_since(const Documents& before) const {
    std::vector<key_type> keys;
    Iterator was = before.begin();
    Iterator is = begin();
    while (was != before.end() || is != end()) {
        const bool both = was != before.end() && is != end();
        if (both && (&*was == &*is || *was == *is)) {
            ++was;
            ++is;
        } else if (both && was->first == is->first) {
            keys.push_back((is++)->first);
            ++was;
        } else if (both ? was->first < is->first : is == end()) {
            keys.push_back((was++)->first);
        } else {
            keys.push_back((is++)->first);
        }
    }
    return keys;
}

}  // namespace causeway::control
