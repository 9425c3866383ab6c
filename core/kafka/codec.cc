#include "core/kafka/codec.h"

namespace causeway::kafka {
namespace {

constexpr std::size_t kStringBytesMax = 32'767;
constexpr std::size_t kCopiedBytesMax = 1'024;

void put_big_endian(std::uint64_t value, std::size_t width, char* to) {
    for (std::size_t i = 0; i < width; ++i) {
        to[i] = static_cast<char>(value >> (8 * (width - 1 - i)));
    }
}

}  // namespace

void Reader::fail() {
    ok_ = false;
    rest_ = {};
}

std::string_view Reader::take(std::size_t size) {
    if (size > rest_.size()) {
        fail();
    }
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
}

std::int64_t Reader::integer(std::size_t width) {
    const std::string_view taken = take(width);
    const bool negative = !taken.empty() && static_cast<std::uint8_t>(taken.front()) >= 0x80;
    std::uint64_t value = negative ? ~std::uint64_t{0} : 0;
    for (const char byte : taken) {
        value = value << 8 | static_cast<std::uint8_t>(byte);
    }
    return static_cast<std::int64_t>(value);
}

std::uint32_t Reader::varint() {
    std::uint32_t value = 0;
    for (unsigned shift = 0;; shift += 7) {
        const auto byte = static_cast<std::uint8_t>(integer(1));
        if (shift == 28 && byte > 0x0F) {
            fail();
            return 0;
        }
        value |= (byte & 0x7FU) << shift;
        if (byte < 0x80) {
            return value;
        }
    }
}

std::optional<std::size_t> Reader::length(std::size_t width) {
    const std::int64_t said = encoding_.flexible ? std::int64_t{varint()} - 1 : integer(width);
    if (said < 0) {
        return std::nullopt;
    }
    const auto size = static_cast<std::size_t>(said);
    if (size > rest_.size() || (width == 2 && size > kStringBytesMax)) {
        fail();
        return 0;
    }
    return size;
}

std::size_t Reader::required(std::optional<std::size_t> size) {
    if (!size) {
        fail();
    }
    return size.value_or(0);
}

void Reader::field(NullableString& value) {
    if (const auto size = length(2)) {
        value.emplace(take(*size));
    }
}

void Reader::tags() {
    for (std::uint32_t left = encoding_.flexible ? varint() : 0; left != 0 && ok_; --left) {
        varint();
        take(varint());
    }
}

void Writer::integer(std::int64_t value, std::size_t width) {
    out_.append(width, '\0');
    put_big_endian(static_cast<std::uint64_t>(value), width, &out_[out_.size() - width]);
}

void Writer::length(std::optional<std::size_t> size, std::size_t width) {
    if (!encoding_.flexible) {
        integer(size ? static_cast<std::int64_t>(*size) : -1, width);
        return;
    }
    std::size_t left = size ? *size + 1 : 0;
    for (; left >= 0x80; left >>= 7) {
        out_.push_back(static_cast<char>(left | 0x80));
    }
    out_.push_back(static_cast<char>(left));
}

void Writer::field(const std::string& value) {
    const std::string_view fitting = std::string_view{value}.substr(0, kStringBytesMax);
    length(fitting.size(), 2);
    out_.append(fitting);
}

void Writer::bytes(std::string_view value) {
    length(value.size(), 4);
    out_.append(value);
}

void Writer::bytes(const SharedBytes& value) {
    if (value.size() <= kCopiedBytesMax) {
        bytes(value.view());
        return;
    }
    length(value.size(), 4);
    inserts_.push_back({out_.size(), value});
}

void Writer::tags() {
    if (encoding_.flexible) {
        out_.push_back('\0');
    }
}

std::vector<SharedBytes> Writer::finish() && {
    std::size_t size = out_.size() - 4;
    for (const Insert& insert : inserts_) {
        size += insert.piece.size();
    }
    put_big_endian(size, 4, out_.data());
    const SharedBytes own = SharedBytes::take(std::move(out_));
    std::vector<SharedBytes> pieces;
    std::size_t from = 0;
    for (Insert& insert : inserts_) {
        pieces.push_back(own.slice(from, insert.at - from));
        pieces.push_back(std::move(insert.piece));
        from = insert.at;
    }
    if (from < own.size()) {
        pieces.push_back(own.slice(from));
    }
    return pieces;
}

}  // namespace causeway::kafka
