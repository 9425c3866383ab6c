// Shows a Value to valijson without copying it, in the form that its BasicAdapter asks for. For
// rules/engine/validation only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include <valijson/exceptions.hpp>
#include <valijson/internal/basic_adapter.hpp>
#include <valijson/internal/frozen_value.hpp>

#include "rules/engine/validation/exact.h"
#include "rules/engine/value.h"

// NOLINTBEGIN(readability-identifier-naming): valijson chooses the names.
namespace causeway::rules::validation {

struct Run;
class View;
using Entry = std::pair<std::string, View>;

// Goes through items, and gives a View for each, or through members, and gives an Entry.
template <typename Stored, typename Shown>
struct Cursor {
    Shown operator*() const;
    valijson::adapters::DerefProxy<Shown> operator->() const {
        return valijson::adapters::DerefProxy<Shown>(**this);
    }
    Cursor& operator++() {
        ++at;
        return *this;
    }
    Cursor operator++(int) { return {at++, run}; }  // NOLINT(cert-dcl21-cpp)
    Cursor& operator--() {
        --at;
        return *this;
    }
    void advance(std::ptrdiff_t count) { at += count; }
    bool operator==(const Cursor&) const = default;

    const Stored* at = nullptr;
    Run* run = nullptr;
};

template <typename Stored, typename Shown>
struct Sequence {
    using const_iterator = Cursor<Stored, Shown>;

    [[nodiscard]] const_iterator begin() const { return {all.data(), run}; }
    [[nodiscard]] const_iterator end() const { return {all.data() + all.size(), run}; }
    [[nodiscard]] std::size_t size() const { return all.size(); }
    // The last member with this key.
    [[nodiscard]] const_iterator find(const std::string& key) const {
        for (std::size_t i = all.size(); i-- > 0;) {
            if (all[i].key == key) {
                return {&all[i], run};
            }
        }
        return end();
    }

    std::span<const Stored> all{};
    Run* run = nullptr;
};
using Items = Sequence<Value, View>;
using Members = Sequence<Member, Entry>;

// Keywords that read a scalar are our own, so valijson learns only its type.
struct Node {
    [[nodiscard]] bool isArray() const { return value->is(Type::kArray); }
    [[nodiscard]] bool isObject() const { return value->is(Type::kObject); }
    [[nodiscard]] bool isBool() const { return value->is(Type::kBoolean); }
    [[nodiscard]] bool isNull() const { return value->absent(); }
    [[nodiscard]] bool isString() const { return value->text_like(); }
    [[nodiscard]] bool isNumber() const { return value->number(); }
    [[nodiscard]] bool isInteger() const { return is_whole(*value); }
    [[nodiscard]] bool isDouble() const { return value->number(); }
    [[nodiscard]] opt::optional<Items> getArrayOptional() const {
        return isArray() ? opt::optional<Items>(Items{value->items(), run}) : opt::nullopt;
    }
    [[nodiscard]] opt::optional<Members> getObjectOptional() const {
        return isObject() ? opt::optional<Members>(Members{value->members(), run}) : opt::nullopt;
    }
    bool getArraySize(std::size_t& size) const {
        size = isArray() ? value->items().size() : 0;
        return isArray();
    }
    bool getObjectSize(std::size_t& size) const {
        size = isObject() ? value->members().size() : 0;
        return isObject();
    }
    static bool getBool(bool& /*value*/) { return false; }
    static bool getInteger(std::int64_t& /*value*/) { return false; }
    static bool getDouble(double& /*value*/) { return false; }
    static bool getString(std::string& /*value*/) { return false; }
    static valijson::adapters::FrozenValue* freeze() { return nullptr; }
    static bool hasStrictTypes() { return true; }

    const Value* value = nullptr;
    Run* run = nullptr;
};

class View final : public valijson::adapters::BasicAdapter<View, Items, Entry, Members, Node> {
public:
    View(const Value& value, Run* run) : BasicAdapter(Node{&value, run}), node_{&value, run} {}

    [[nodiscard]] const Node& node() const { return node_; }

private:
    Node node_;
};

template <>
inline View Cursor<Value, View>::operator*() const {
    return {*at, run};
}

template <>
inline Entry Cursor<Member, Entry>::operator*() const {
    return {std::string(at->key), View(at->value, run)};
}

}  // namespace causeway::rules::validation
// NOLINTEND(readability-identifier-naming)
