// Kafka's messages as bytes, in the classic and the flexible encoding. Each message is described
// once, by a function `fields` that names its fields to a Reader or a Writer:
//
//   a(x, y)            these fields, each encoded as its type says
//   a.since(3, x, y)   these fields, only from version 3 on
//   a.bytes(x)         a string with a length of four bytes instead of two
//   Unused{value}      a field that is written with this value, and passed over in reading
//
// The descriptions are in fields.h, group_fields.h and admin_fields.h. Pure; any thread.
#pragma once

#include <cstddef>
#include <string_view>
#include <type_traits>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/flat.h"
#include "core/kafka/protocol.h"

namespace causeway::kafka {

// The most items in all lists of one message: enough to name every partition of a hub.
inline constexpr std::size_t kItemsMax = 65'536;

template <typename T>
struct Unused {
    explicit Unused(T written = {}) : value(std::move(written)) {}
    T value;
};

struct Encoding {
    Version version = 0;
    bool flexible = false;
};
[[nodiscard]] constexpr Encoding encoding_of(const Api& api, Version version) {
    return {version, version >= api.flexible};
}

// A list grows only by items that were read, so a false count costs no memory. After the first
// fault, all further fields are read as zero or empty.
class Reader {
public:
    Reader(std::string_view input, Encoding encoding) : rest_(input), encoding_(encoding) {}

    [[nodiscard]] bool ok() const { return ok_; }
    [[nodiscard]] std::string_view rest() const { return rest_; }
    [[nodiscard]] std::size_t items() const { return items_; }
    [[nodiscard]] Version version() const { return encoding_.version; }

    void operator()(auto&&... values) { (field(values), ...); }
    void since(Version first, auto&&... values) {
        if (version() >= first) {
            (field(values), ...);
        }
    }
    // Null is read as empty.
    void bytes(std::string_view& value) { value = take(length(4).value_or(0)); }
    void bytes(std::string& value) { value = take(length(4).value_or(0)); }
    void bytes(SharedBytes& value) { value = SharedBytes::copy(take(length(4).value_or(0))); }
    // Effect: passes over tagged fields, if the encoding has them.
    void tags();

private:
    template <typename T>
    void field(T& value) {
        if constexpr (std::is_class_v<T>) {
            fields(*this, value);
            tags();
        } else {
            value = static_cast<T>(integer(sizeof(T)));
        }
    }
    template <typename T>
    void field(Unused<T>& unused) {
        field(unused.value);
    }
    template <typename T>
    void field(std::vector<T>& list) {
        fill(list, required(length(4)));
    }
    template <typename T>
    void field(std::optional<std::vector<T>>& list) {
        if (const auto count = length(4)) {
            fill(list.emplace(), *count);
        }
    }
    void field(std::string& value) { value = take(required(length(2))); }
    void field(NullableString& value);

    template <typename T>
    void fill(std::vector<T>& list, std::size_t count) {
        items_ += count;
        if (items_ > kItemsMax) {
            fail();
        }
        for (std::size_t i = 0; i < count && ok_; ++i) {
            field(list.emplace_back());
        }
    }

    void fail();
    std::string_view take(std::size_t size);
    std::int64_t integer(std::size_t width);
    std::uint32_t varint();
    // Reads a length, which is at most the number of bytes left; nullopt for Kafka's null.
    std::optional<std::size_t> length(std::size_t width);
    std::size_t required(std::optional<std::size_t> size);

    std::string_view rest_;
    Encoding encoding_;
    std::size_t items_ = 0;
    bool ok_ = true;
};

// Makes one frame. Long SharedBytes are not copied, but become pieces of their own. A string is
// cut at 32,767 bytes, which is all that its length can say.
class Writer {
public:
    explicit Writer(Encoding encoding) : encoding_(encoding) {}

    // The frame's length, and then all that was written.
    [[nodiscard]] std::vector<SharedBytes> finish() &&;
    [[nodiscard]] Version version() const { return encoding_.version; }

    void operator()(const auto&... values) { (field(values), ...); }
    void since(Version first, const auto&... values) {
        if (version() >= first) {
            (field(values), ...);
        }
    }
    void bytes(std::string_view value);
    void bytes(const SharedBytes& value);
    void tags();

private:
    struct Insert {
        std::size_t at = 0;  // in `out_`
        SharedBytes piece{};
    };

    template <typename T>
    void field(const T& value) {
        if constexpr (std::is_class_v<T>) {
            fields(*this, value);
            tags();
        } else {
            integer(static_cast<std::int64_t>(value), sizeof(T));
        }
    }
    template <typename T>
    void field(const Unused<T>& unused) {
        field(unused.value);
    }
    template <typename T>
    void field(const std::vector<T>& list) {
        length(list.size(), 4);
        for (const T& item : list) {
            field(item);
        }
    }
    template <typename T>
    void field(const std::optional<T>& value) {
        if (value) {
            field(*value);
        } else {
            length(std::nullopt, std::is_same_v<T, std::string> ? 2 : 4);
        }
    }
    void field(const std::string& value);

    void integer(std::int64_t value, std::size_t width);
    void length(std::optional<std::size_t> size, std::size_t width);

    Encoding encoding_;
    std::string out_ = std::string(4, '\0');
    std::vector<Insert> inserts_;
};

}  // namespace causeway::kafka
