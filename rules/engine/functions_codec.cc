// Encodings and digests. A text argument is taken by its bytes.
#include <string>
#include <utility>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "rules/engine/codecs/codec.h"
#include "rules/engine/definitions.h"
#include "rules/engine/functions.h"
#include "rules/engine/signatures.h"

namespace causeway::rules {
namespace {

Value sum_in_hex(Machine& machine, std::string_view sum) {
    if (sum.empty()) {
        return machine.fail(FailReason::kType, "the digest is not available");
    }
    std::string& out = machine.scratch();
    append_hex(sum, out);
    return machine.new_string(out);
}

template <crypto::Digest kAlgorithm>
Value digest(Machine& machine, Args args) {
    const std::string_view bytes = want_bytes(machine, args[0]);
    if (machine.failed() || !machine.charge(8 + bytes.size() / 16)) {
        return {};
    }
    return sum_in_hex(machine, crypto::hash(kAlgorithm, bytes));
}

Value from_hex(Machine& machine, Args args) {
    const std::string_view text = want_text(machine, args[0]);
    std::string& out = machine.scratch();
    return decode_hex(text, out) ? machine.new_bytes(out)
                                 : machine.fail(FailReason::kType, "the text is not hexadecimal");
}

template <void (*kAppend)(std::string_view, std::string&)>
Value bytes_as_text(Machine& machine, Args args) {
    const std::string_view bytes = want_bytes(machine, args[0]);
    if (machine.failed()) {
        return {};
    }
    std::string& out = machine.scratch();
    kAppend(bytes, out);
    return machine.new_string(out);
}

Value base64_decode(Machine& machine, Args args) {
    const std::string_view text = want_text(machine, args[0]);
    std::string& out = machine.scratch();
    if (machine.failed() || !machine.charge_bytes(text.size())) {
        return {};
    }
    return decode_base64(text, out) ? machine.new_bytes(out)
                                    : machine.fail(FailReason::kType, "the text is not base64");
}

// encode(x, format [, type]) and decode(bytes, format [, type]).
template <bool kEncodes>
Value named_codec(Machine& machine, Args args) {
    const std::string_view format = want_text(machine, args[1]);
    const std::string_view type = args.size() > 2 ? want_text(machine, args[2]) : "";
    if (format == "base64") {
        return kEncodes ? bytes_as_text<append_base64>(machine, args.first(1))
                        : base64_decode(machine, args.first(1));
    }
    const Codec* codec = find_codec(machine.definitions(), format);
    if (codec == nullptr) {
        return machine.fail(FailReason::kType, "the format is neither built in nor a schema");
    }
    if (kEncodes) {
        return codec->encode(machine, args[0], type);
    }
    return args[0].text_like() ? codec->decode(machine, args[0].text(), type)
                               : machine.fail_type("a text", args[0]);
}

Value is_json(Machine& machine, Args args) {
    bool ok = false;
    if (args[0].text_like() && machine.charge_bytes(args[0].text().size()) &&
        !machine.document().decode(args[0].text(), machine.arena(), ok)) {
        return out_of_memory(machine);
    }
    return Value::boolean(ok);
}

Value json_encode(Machine& machine, Args args) {
    if (args[0].undefined()) {
        return {};
    }
    std::string& out = machine.scratch();
    if (!append_json(args[0], kTextMax, out)) {
        return too_long(machine);
    }
    return machine.new_string(out);
}

Value json_decode(Machine& machine, Args args) {
    if (!args[0].text_like()) {
        return machine.fail_type("a text", args[0]);
    }
    if (!machine.charge_bytes(args[0].text().size())) {
        return {};
    }
    bool ok = false;
    const auto value = machine.document().decode(args[0].text(), machine.arena(), ok);
    if (!ok) {
        return machine.fail(FailReason::kType, "the text is not JSON");
    }
    return value ? *value : out_of_memory(machine);
}

std::optional<crypto::Digest> algorithm_of(Machine& machine, const Value& value) {
    constexpr std::pair<std::string_view, crypto::Digest> kAlgorithms[] = {
        {"md5", crypto::Digest::kMd5},       {"sha", crypto::Digest::kSha1},
        {"sha1", crypto::Digest::kSha1},     {"sha224", crypto::Digest::kSha224},
        {"sha256", crypto::Digest::kSha256}, {"sha384", crypto::Digest::kSha384},
        {"sha512", crypto::Digest::kSha512},
    };
    const std::string name = lower_case(value.text_like() ? value.text() : std::string_view{});
    for (const auto& [known, algorithm] : kAlgorithms) {
        if (name == known) {
            return algorithm;
        }
    }
    machine.fail(FailReason::kType,
                 "the digest must be md5, sha1, sha224, sha256, sha384 or sha512");
    return std::nullopt;
}

// hash('sha256', x); with kLast, crypto(x, 'SHA256').
template <bool kLast>
Value named_digest(Machine& machine, Args args) {
    const auto algorithm = algorithm_of(machine, args[kLast ? 1 : 0]);
    const std::string_view bytes =
        !algorithm ? std::string_view{} : want_bytes(machine, args[kLast ? 0 : 1]);
    if (machine.failed() || !machine.charge(8 + bytes.size() / 16)) {
        return {};
    }
    return sum_in_hex(machine, crypto::hash(*algorithm, bytes));
}

// hmac('sha256', key, x)
Value hmac(Machine& machine, Args args) {
    const auto algorithm = algorithm_of(machine, args[0]);
    const std::string_view key = !algorithm ? std::string_view{} : want_bytes(machine, args[1]);
    const std::string_view bytes =
        machine.failed() ? std::string_view{} : want_bytes(machine, args[2]);
    if (machine.failed() || !machine.charge(16 + bytes.size() / 16)) {
        return {};
    }
    return sum_in_hex(machine, crypto::hmac(*algorithm, key, bytes));
}

Value url_decode(Machine& machine, Args args) {
    const std::string_view text = want_text(machine, args[0]);
    if (machine.failed()) {
        return {};
    }
    std::string& out = machine.scratch();
    return decode_percent(text, true, out)
               ? machine.new_bytes(out)
               : machine.fail(FailReason::kType, "'%' needs two hexadecimal digits");
}

constexpr FunctionSpec kCodecFunctions[] = {
    {"md5", digest<crypto::Digest::kMd5>, 1, 1},
    {"sha", digest<crypto::Digest::kSha1>, 1, 1},
    {"sha1", digest<crypto::Digest::kSha1>, 1, 1},
    {"sha256", digest<crypto::Digest::kSha256>, 1, 1},
    {"sha224", digest<crypto::Digest::kSha224>, 1, 1},
    {"sha384", digest<crypto::Digest::kSha384>, 1, 1},
    {"sha512", digest<crypto::Digest::kSha512>, 1, 1},
    {"hash", named_digest<false>, 2, 2},
    {"crypto", named_digest<true>, 2, 2},
    {"hmac", hmac, 3, 3},
    {"to_hex", bytes_as_text<append_hex>, 1, 1},
    {"url_encode", bytes_as_text<append_percent_encoded>, 1, 1},
    {"url_decode", url_decode, 1, 1},
    {"bin2hexstr", bytes_as_text<append_hex>, 1, 1},
    {"hexstr2bin", from_hex, 1, 1},
    {"base64_encode", bytes_as_text<append_base64>, 1, 1},
    {"base64_decode", base64_decode, 1, 1},
    {"encode", named_codec<true>, 2, 3},
    {"decode", named_codec<false>, 2, 3},
    {"is_json", is_json, 1, 1, Absent::kSeen},
    {"json_encode", json_encode, 1, 1, Absent::kSeen},
    {"json_decode", json_decode, 1, 1},
};

}  // namespace

std::span<const FunctionSpec> codec_functions() { return kCodecFunctions; }

}  // namespace causeway::rules
