// The named documents of the control group. Every change makes a new copy of the model, so copies
// share their documents, and a reader can ask what differs between two of them. Pure; a copy
// belongs to one thread, or is not changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace causeway::control {

// A named text that its proposer has checked (gateway/access/auth, gateway/admin/api), and the
// control group does not read. Kind and name are 1 to kNameBytesMax bytes without spaces.
struct Document {
    std::string kind;
    std::string name;
    std::uint64_t revision = 0;  // No two versions of any documents share a revision.
    std::string text;
    std::string extra;
    bool operator==(const Document&) const = default;
};

// A map of documents by kind and name, like std::map, but every change invalidates all iterators.
class Documents {
public:
    using key_type = std::pair<std::string, std::string>;  // NOLINT(readability-identifier-naming)
    using mapped_type = Document;                          // NOLINT(readability-identifier-naming)
    using value_type = std::pair<key_type, Document>;      // NOLINT(readability-identifier-naming)

    class Iterator {
    public:
        // NOLINTBEGIN(readability-identifier-naming): the standard library asks for these names.
        using iterator_category = std::forward_iterator_tag;
        using value_type = Documents::value_type;
        using difference_type = std::ptrdiff_t;
        using pointer = const value_type*;
        using reference = const value_type&;
        // NOLINTEND(readability-identifier-naming)

        Iterator() = default;
        explicit Iterator(const std::shared_ptr<const value_type>* at) : position_(at) {}
        reference operator*() const { return **position_; }
        pointer operator->() const { return position_->get(); }
        Iterator& operator++() {
            ++position_;
            return *this;
        }
        Iterator operator++(int) { return Iterator(position_++); }
        bool operator==(const Iterator&) const = default;

    private:
        const std::shared_ptr<const value_type>* position_ = nullptr;
    };

    [[nodiscard]] Iterator begin() const { return Iterator(sorted_entries_.data()); }
    [[nodiscard]] Iterator end() const {
        return Iterator(sorted_entries_.data() + sorted_entries_.size());
    }
    [[nodiscard]] std::size_t size() const { return sorted_entries_.size(); }
    [[nodiscard]] bool empty() const { return sorted_entries_.empty(); }
    [[nodiscard]] Iterator lower_bound(const key_type& key) const;
    [[nodiscard]] Iterator find(const key_type& key) const;
    [[nodiscard]] bool contains(const key_type& key) const { return find(key) != end(); }
    // Returns the document with this key, which must exist.
    [[nodiscard]] const Document& at(const key_type& key) const;

    // Returns an unshared copy of the document to edit. Edit it before this object is used again.
    Document& operator[](const key_type& key);
    std::pair<Iterator, bool> emplace(key_type key, Document document);
    void erase(const key_type& key);

    // Returns the sorted keys of the documents that were added, changed or removed since `before`.
    [[nodiscard]] std::vector<key_type> keys_changed_since(const Documents& before) const;
    bool operator==(const Documents& other) const { return keys_changed_since(other).empty(); }

private:
    [[nodiscard]] std::size_t lower_bound_index(const key_type& key) const;

    std::vector<std::shared_ptr<const value_type>> sorted_entries_;
};

}  // namespace causeway::control
