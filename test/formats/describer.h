// The archives that turn descriptions into the text of docs/formats; docs/formats/README.md
// explains the notation. They visit every field whatever its value, and throw std::logic_error at a
// description that could not be read back.
#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "cluster/control/archives.h"
#include "core/base/flat.h"

namespace causeway::formats {

inline std::string joined(const std::vector<std::string>& parts, const char* between) {
    std::string text;
    for (const std::string& part : parts) {
        text.append(text.empty() ? "" : between).append(part);
    }
    return text;
}

// For the words of core/base/flat_writer.h.
class Describer {
public:
    [[nodiscard]] std::string text() const { return parts_.empty() ? "–" : joined(parts_, ", "); }
    // Of a record that has fixed fields only: a row for each, with its offset.
    [[nodiscard]] std::string rows_with_offsets() const {
        std::string rows;
        std::size_t offset = 0;
        for (std::size_t i = 0; i < parts_.size(); ++i) {
            rows += "| " + std::to_string(offset) + " | " + parts_[i] + " |\n";
            offset += sizes_.at(i);
        }
        return rows;
    }

    void varint(const char* name, auto value) {
        add(sizeof(value) == 8 ? "varint" : sized("v", sizeof(value)), name);
    }
    void fixed(const char* name, auto value) {
        add(sized("u", sizeof(value)), name);
        sizes_.push_back(sizeof(value));
    }
    void constant(const char* name, auto value) {
        fixed(name, value);
        parts_.back().append(" = ").append(std::to_string(value));
    }
    void boolean(const char* name, bool) { add("bool", name); }
    template <typename... Part>
    void packed(Part... parts) {
        add("bits", "(" + joined({masked(Part::kMask, parts.name)...}, ", ") + ")");
        sizes_.push_back(1);
    }
    void string(const char* name, const auto&) { add("string", name); }
    void rest(const char* name, const auto&) {
        add("rest", name);
        end_ = End::kClosed;
    }
    void embedded(const char* name, const auto&, auto, auto) { add("string", name); }

    template <typename List>
    void list(const char* name, List&, std::size_t count_max, auto describe) {
        typename List::value_type item{};
        const std::string bound =
            count_max == flat::kAnyCount ? "" : " (at most " + std::to_string(count_max) + ")";
        add("list", name + bound + " { " + inner([&] { describe(item); }) + " }");
    }
    void list(const char* name, auto& items, std::size_t count_max) {
        list(name, items, count_max, [this](auto& item) { flat::element(*this, item); });
    }
    void choice(const char* name, const auto&, const auto&) {
        add("u8", name);
        parts_.emplace_back("the fields of that kind");
    }

    void when(const char* condition, bool, auto describe) {
        bracket(std::string("if ") + condition, inner(describe));
    }
    template <typename T>
    void optional(const char* condition, bool, std::optional<T>& holder) {
        when(condition, true, [&] { flat::element(*this, holder.emplace()); });
    }
    template <typename T>
    void optional(const char* condition, bool, std::unique_ptr<T>& holder) {
        holder = std::make_unique<T>();
        when(condition, true, [&] { flat::element(*this, *holder); });
    }
    void check(const char* rule, const auto&) {
        parts_.back().append(" *(").append(rule).append(")*");
    }

    void since(std::uint32_t level, auto describe) {
        if (level < level_) {
            throw std::logic_error("fields of a lower level stand behind those of a higher one");
        }
        level_ = level;
        tail(level == 0 ? "" : "from level " + std::to_string(level), describe);
    }
    void appended(auto describe) { since(0, describe); }
    void trailing(const char* condition, bool, auto describe) {
        tail(std::string("written if ") + condition, describe);
        end_ = End::kClosed;
    }
    void tags(const auto&... all) {
        if (std::set<int>{all.number...}.size() != sizeof...(all)) {
            throw std::logic_error("a tag stands twice");
        }
        add("tags", "{ " + joined({tag_text(all)...}, "; ") + " }");
        end_ = End::kClosed;
    }
    [[nodiscard]] static bool reaches(std::uint32_t) { return true; }

private:
    // What may still follow: anything, only fields that may be missing, or nothing.
    enum class End : std::uint8_t { kOpen, kOptional, kClosed };

    static std::string sized(const char* letter, std::size_t bytes) {
        return std::string(letter).append(std::to_string(bytes * 8));
    }
    static std::string masked(unsigned mask, const char* name) {
        char digits[16];
        std::snprintf(digits, sizeof(digits), "0x%02X ", mask);
        return std::string(digits) + name;
    }
    static std::string tag_text(const auto& tag) {
        Describer inside;
        tag.describe(inside);
        return std::to_string(tag.number) + ": " + inside.text();
    }

    void add(const std::string& form, const std::string& name) {
        if (end_ != End::kOpen) {
            throw std::logic_error("'" + name +
                                   "' follows or repeats fields that must end a record");
        }
        parts_.push_back("`" + form + (name.empty() ? "`" : "` ") + name);
    }
    std::string inner(auto describe) {
        auto outer = std::exchange(parts_, {});
        describe();
        return joined(std::exchange(parts_, std::move(outer)), ", ");
    }
    void bracket(const std::string& title, const std::string& fields) {
        parts_.push_back("[" + title + (title.empty() ? "" : ": ") + fields + "]");
    }
    void tail(const std::string& title, auto describe) {
        end_ = end_ == End::kClosed ? end_ : End::kOpen;
        bracket(title, inner(describe));
        end_ = end_ == End::kClosed ? end_ : End::kOptional;
    }

    std::vector<std::string> parts_;
    std::vector<std::size_t> sizes_;
    End end_ = End::kOpen;
    std::uint32_t level_ = 0;
};

// For the words of cluster/control/archives.h.
class TaggedDescriber {
public:
    [[nodiscard]] std::string text() const { return joined(parts_, " · "); }

    template <typename T>
    void field(std::uint64_t tag, const char* name, const T&) {
        add(tag, form<T>(), name);
    }
    void unless_zero(std::uint64_t tag, const char* name, const auto& value) {
        field(tag, name, value);
        parts_.back() += ", left out if 0";
    }
    template <typename Optional>
    void maybe(std::uint64_t tag, const char* name, const Optional&) {
        add(tag, form<typename Optional::value_type>(), name);
        parts_.back() += ", may be left out";
    }
    void embedded(std::uint64_t tag, const char* name, const auto&, auto, auto) {
        add(tag, "bytes", name);
    }
    template <typename List>
    void repeated(std::uint64_t tag, const char* name, const List&, std::size_t count_max) {
        add(tag, form<typename List::value_type>(), name);
        parts_.back() += ", up to " + std::to_string(count_max) + " times";
    }
    void values(std::uint64_t tag, const char* name, const auto& map, std::size_t count_max, auto) {
        repeated(tag, name, map, count_max);
    }
    void entries(std::uint64_t tag, const char* name, const auto& map, std::size_t count_max) {
        repeated(tag, name, map, count_max);
    }
    void since(std::uint32_t level, bool, auto describe) {
        const std::size_t first = parts_.size();
        describe();
        parts_.at(first) = "[from level " + std::to_string(level) + ": " + parts_.at(first);
        parts_.back() += "]";
    }
    void unknown(const std::string&) {
        parts_.emplace_back("unknown fields are kept");
        closed_ = true;
    }

private:
    template <typename T>
    static const char* form() {
        if constexpr (std::is_same_v<T, bool>) {
            return "flag";
        } else if constexpr (control::kIsNumber<T>) {
            return sizeof(T) == 8 ? "varint" : "v32";
        } else {
            return std::is_same_v<T, std::string> ? "bytes" : "record";
        }
    }
    void add(std::uint64_t tag, const char* shape, const std::string& name) {
        if (closed_ || !tags_.insert(tag).second) {
            throw std::logic_error("'" + name +
                                   "' has the tag of another field, or follows unknown()");
        }
        parts_.push_back(std::to_string(tag) + " `" + shape + "` " + name);
    }

    std::vector<std::string> parts_;
    std::set<std::uint64_t> tags_;
    bool closed_ = false;
};

}  // namespace causeway::formats
