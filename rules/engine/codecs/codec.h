// Payloads that are not JSON: what decode(), encode() and a product's decoder use. Internal to
// rules/engine. A codec is immutable, so all threads share it. It charges its work to the machine,
// and no bytes make it take more than the rule's budget. Source: docs/rules/payloads.md.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "rules/engine/decimals.h"
#include "rules/engine/json_text.h"
#include "rules/engine/machine.h"

namespace causeway::rules {

class Codec {
public:
    virtual ~Codec() = default;

    // `type` names one of a schema's messages, or is empty. If the bytes or the value do not fit,
    // the machine fails and the result is undefined.
    virtual Value decode(Machine& machine, std::string_view bytes, std::string_view type) const = 0;
    virtual Value encode(Machine& machine, const Value& value, std::string_view type) const = 0;
};

using MadeCodec = Result<std::unique_ptr<const Codec>>;

[[nodiscard]] const Codec& cbor_codec();
[[nodiscard]] const Codec& msgpack_codec();
[[nodiscard]] const Codec& sparkplug_codec();

struct CsvLayout {
    std::vector<std::string> columns;  // none: a line is an array
    char separator = ',';
    bool lines = false;  // the payload is an array of lines
};
[[nodiscard]] std::unique_ptr<const Codec> make_csv(CsvLayout layout);

// Errors of each make_ function below: what is wrong with the schema.
// `format` is as for unpack(). Without `fields` the values are an array.
[[nodiscard]] MadeCodec make_struct(std::string_view format, std::vector<std::string> fields);
[[nodiscard]] MadeCodec make_avro(const JsonNode& schema);
// A codec from the text of a .proto file, or from a FileDescriptorSet. `message` is the type that
// is meant where none is named; it may be empty.
[[nodiscard]] MadeCodec make_protobuf_of_source(std::string_view source, std::string_view message);
[[nodiscard]] MadeCodec make_protobuf_of_set(std::string_view set, std::string_view message);

// Fails the machine with "the bytes are no FORMAT: WHY", unless it has failed already.
Value undecodable(Machine& machine, std::string_view format, std::string_view why);

// The decimal with the same text as this float, so that 21.1f is 21.1. Null if it is not finite.
[[nodiscard]] Value value_of_float(float number);
[[nodiscard]] Value value_of_double(double number);
// A number above the largest integer of SQL keeps its digits, as in JSON.
[[nodiscard]] Value value_of_unsigned(Machine& machine, std::uint64_t number);
// An integer if `whole` and the number fits one, else a decimal, which keeps digits that a double
// would lose. Precondition: a `whole` number has no fraction, and few zeros at its end.
[[nodiscard]] Value value_of_digits(Machine& machine, const Scientific& number, bool whole);
// What `bytes` hold by this letter of unpack(), which is neither s nor x.
[[nodiscard]] Value packed_number(Machine& machine, char letter, std::string_view bytes,
                                  bool little);
// A copy of `text`: a string if it is UTF-8, else bytes.
[[nodiscard]] Value value_of_text(Machine& machine, std::string_view text);
// The value if it is an integer from 0 on, also one above the largest integer of SQL.
[[nodiscard]] std::optional<std::uint64_t> unsigned_of(const Value& value);
// Returns what unsigned_of() gives, and fails the machine if that is nothing.
[[nodiscard]] std::uint64_t want_unsigned(Machine& machine, const Value& value);

// Makes a value of the parts that a decoder meets in turn. In an object, keys and values alternate.
// All results are false once the machine has failed.
class ValueBuilder {
public:
    explicit ValueBuilder(Machine& machine) : machine_(machine) {}

    bool add(const Value& value);
    bool open_array() { return open(false); }
    bool open_object() { return open(true); }
    bool close();
    // The value that was added or closed last. Precondition: there is one.
    Value& last() { return parts_.back(); }

    [[nodiscard]] std::size_t depth() const { return open_.size(); }
    // Precondition: something is open.
    [[nodiscard]] std::size_t parts() const { return parts_.size() - open_.back().first; }
    [[nodiscard]] bool done() const { return open_.empty() && !parts_.empty(); }
    [[nodiscard]] Value result() const {
        return done() && !machine_.failed() ? parts_[0] : Value{};
    }

private:
    struct Open {
        std::size_t first = 0;
        bool object = false;
    };

    bool open(bool object);
    Value object_of(std::span<const Value> parts);

    Machine& machine_;
    std::vector<Value> parts_;
    std::vector<Open> open_;
};

}  // namespace causeway::rules
