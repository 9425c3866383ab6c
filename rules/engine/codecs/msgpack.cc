// MessagePack over nlohmann-json's event parser, which stops when it is told to.
#include <bit>
#include <istream>

#include <nlohmann/json.hpp>

#include "rules/engine/codecs/codec.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

using Tree = nlohmann::ordered_json;

// Bytes that tell how far they have been read.
class WatchedBytes final : public std::streambuf {
public:
    explicit WatchedBytes(std::string_view bytes) {
        char* first = const_cast<char*>(bytes.data());  // nothing is put back
        setg(first, first, first + bytes.size());
    }
    [[nodiscard]] std::string_view taken() const { return {eback(), gptr()}; }
};

// The names are those of the parser's interface.
class MsgpackEvents {
public:
    MsgpackEvents(Machine& machine, const WatchedBytes& bytes)
        : machine_(machine), bytes_(bytes), made_(machine) {}

    bool null() { return made_.add(Value::null()); }
    bool boolean(bool yes) { return made_.add(Value::boolean(yes)); }
    bool number_integer(std::int64_t n) { return made_.add(Value::integer(n)); }
    bool number_unsigned(std::uint64_t n) { return made_.add(value_of_unsigned(machine_, n)); }
    // The parser does not say which size it had. One of 32 bits is 0xCA and the last four bytes.
    bool number_float(double n, const std::string&) {
        std::uint64_t last = 0;
        for (const char byte : bytes_.taken().substr(bytes_.taken().size() - 5)) {
            last = last << 8U | static_cast<std::uint8_t>(byte);
        }
        const auto single = std::bit_cast<float>(static_cast<std::uint32_t>(last));
        return made_.add(last >> 32U == 0xCA && single == n ? value_of_float(single)
                                                            : value_of_double(n));
    }
    bool string(std::string& text) { return made_.add(value_of_text(machine_, text)); }
    bool binary(Tree::binary_t& bytes) {
        return made_.add(machine_.new_bytes(std::string(bytes.begin(), bytes.end())));
    }
    bool key(std::string& text) { return string(text); }
    bool start_object(std::size_t) { return made_.open_object(); }
    bool start_array(std::size_t) { return made_.open_array(); }
    bool end_object() { return made_.close(); }
    bool end_array() { return made_.close(); }
    bool parse_error(std::size_t at, const std::string&, const Tree::exception&) {
        undecodable(machine_, "MessagePack with texts as keys", "see byte " + std::to_string(at));
        return false;
    }

    [[nodiscard]] Value result() const { return made_.result(); }

private:
    Machine& machine_;
    const WatchedBytes& bytes_;
    ValueBuilder made_;
};

Tree tree_of(Machine& machine, const Value& value) {
    if (machine.failed() ||
        !machine.charge(1 + (value.text_like() ? value.text().size() / 64 : 0))) {
        return {};
    }
    switch (value.type()) {
        case Type::kBoolean:
            return value.as_boolean();
        case Type::kInteger:
            return value.as_integer();
        case Type::kDecimal:
            if (const auto large = unsigned_of(value)) {
                return *large;
            }
            return want_finite(machine, value);
        case Type::kString:
            return value.text();
        case Type::kBytes:
            return Tree::binary(
                std::vector<std::uint8_t>(value.text().begin(), value.text().end()));
        case Type::kArray: {
            Tree items = Tree::array();
            for (const Value& item : value.items()) {
                items.push_back(tree_of(machine, item));
            }
            return items;
        }
        case Type::kObject: {
            Tree::object_t members;
            for (const Member& member : value.members()) {
                members.emplace_back(std::string(member.key), tree_of(machine, member.value));
            }
            return members;
        }
        default:
            return {};
    }
}

class Msgpack final : public Codec {
public:
    Value decode(Machine& machine, std::string_view bytes, std::string_view) const override {
        WatchedBytes watched(bytes);
        std::istream in(&watched);
        MsgpackEvents events(machine, watched);
        if (machine.charge_bytes(bytes.size())) {
            Tree::sax_parse(in, &events, Tree::input_format_t::msgpack);
        }
        return events.result();
    }
    Value encode(Machine& machine, const Value& value, std::string_view) const override {
        std::string& out = machine.scratch();
        Tree::to_msgpack(tree_of(machine, value), out);
        return machine.new_bytes(out);
    }
};

}  // namespace

const Codec& msgpack_codec() {
    static const Msgpack codec;
    return codec;
}

}  // namespace causeway::rules
