#include "rules/engine/document.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include <simdjson.h>

#include "core/base/text.h"
#include "rules/engine/nearly_json.h"
#include "rules/engine/wide_numbers.h"

namespace causeway::rules {
namespace {

// Later versions of simdjson have an error of its own for an integer beyond 64 bits.
template <typename Code>
bool is_bad_number(Code fault) {
    if constexpr (requires { Code::BIGINT_ERROR; }) {
        return fault == Code::NUMBER_ERROR || fault == Code::BIGINT_ERROR;
    } else {
        return fault == Code::NUMBER_ERROR;
    }
}

namespace dom = simdjson::dom;

Value range_of(const Value& value, std::int64_t first, std::int64_t last) {
    if (!value.is(Type::kArray) || first == 0 || last == 0) {
        return {};
    }
    const auto items = value.items();
    const auto size = static_cast<std::int64_t>(items.size());
    // Clamped first, so that no sum can overflow.
    first = std::clamp(first, -size - 1, size + 1);
    last = std::clamp(last, -size - 1, size + 1);
    const std::int64_t from = std::max<std::int64_t>(first > 0 ? first - 1 : size + first, 0);
    const std::int64_t to = std::min(last > 0 ? last : size + last + 1, size);
    if (from >= to) {
        return Value::array({});
    }
    return Value::array(
        items.subspan(static_cast<std::size_t>(from), static_cast<std::size_t>(to - from)));
}

// Makes values of what simdjson holds. Strings point into the parser, wide numbers into `wide`;
// with `copy_text` both into the arena.
class Converter {
public:
    Converter(Arena& arena, const std::vector<WideNumber>& wide, bool copy_text,
              std::size_t depth_max)
        : arena_(arena), wide_(wide), copy_text_(copy_text), depth_max_(depth_max) {}

    // nullopt: the arena is full, or the value is too deep.
    std::optional<Value> convert(dom::element element);
    [[nodiscard]] bool too_deep() const { return too_deep_; }

private:
    std::optional<Value> convert_array(dom::array array);
    std::optional<Value> convert_object(dom::object object);
    std::optional<Value> convert_unsigned(std::uint64_t number);
    std::optional<std::string_view> text_of(std::string_view text) {
        const std::string_view kept = copy_text_ ? arena_.copy(text) : text;
        return copy_text_ && kept.data() == nullptr ? std::nullopt : std::optional(kept);
    }
    std::optional<Value> copy_of(std::string_view digits, double value) {
        auto* number = arena_.make<WideNumber>(1);
        const std::string_view copy = arena_.copy(digits);
        if (number == nullptr || copy.data() == nullptr) {
            return std::nullopt;
        }
        *number = {copy, value};
        return Value::wide(*number);
    }

    Arena& arena_;
    const std::vector<WideNumber>& wide_;
    bool copy_text_;
    std::size_t depth_max_;
    std::size_t depth_ = 0;
    bool too_deep_ = false;
};

std::optional<Value> Converter::convert_array(dom::array array) {
    // size() saturates at 0xFFFFFF, so count where it did.
    std::size_t size = array.size();
    if (size == 0xFFFFFF) {
        size = static_cast<std::size_t>(std::distance(array.begin(), array.end()));
    }
    Value* items = arena_.make<Value>(size);
    if (items == nullptr) {
        return std::nullopt;
    }
    std::size_t at = 0;
    for (const dom::element child : array) {
        const auto value = convert(child);
        if (!value) {
            return std::nullopt;
        }
        items[at++] = *value;
    }
    return Value::array({items, size});
}

std::optional<Value> Converter::convert_object(dom::object object) {
    std::size_t size = object.size();
    if (size == 0xFFFFFF) {
        size = static_cast<std::size_t>(std::distance(object.begin(), object.end()));
    }
    Member* members = arena_.make<Member>(size);
    if (members == nullptr) {
        return std::nullopt;
    }
    std::size_t at = 0;
    for (const auto& field : object) {
        const auto key = text_of(field.key);
        const auto value = convert(field.value);
        if (!key || !value) {
            return std::nullopt;
        }
        members[at++] = Member{*key, *value};
    }
    return object_of({members, size});
}

// Above every integer; or the place of a number that simdjson does not read.
std::optional<Value> Converter::convert_unsigned(std::uint64_t number) {
    if (wide_.empty()) {
        std::array<char, 20> digits{};
        const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
        return copy_of({digits.data(), static_cast<std::size_t>(end - digits.data())},
                       static_cast<double>(number));
    }
    const WideNumber& taken = wide_[static_cast<std::size_t>(number - kWidePlace)];
    return copy_text_ ? copy_of(taken.digits, taken.value) : Value::wide(taken);
}

// The type has been asked for, so the getters cannot fail.
std::optional<Value> Converter::convert(dom::element element) {
    switch (element.type()) {
        case dom::element_type::ARRAY:
        case dom::element_type::OBJECT: {
            if (depth_ == depth_max_) {
                too_deep_ = true;
                return std::nullopt;
            }
            ++depth_;
            const auto value = element.is_array()
                                   ? convert_array(element.get_array().value_unsafe())
                                   : convert_object(element.get_object().value_unsafe());
            --depth_;
            return value;
        }
        case dom::element_type::INT64:
            return Value::integer(element.get_int64().value_unsafe());
        case dom::element_type::UINT64:
            return convert_unsigned(element.get_uint64().value_unsafe());
        case dom::element_type::DOUBLE:
            return Value::decimal(element.get_double().value_unsafe());
        case dom::element_type::BOOL:
            return Value::boolean(element.get_bool().value_unsafe());
        case dom::element_type::NULL_VALUE:
            return Value::null();
        case dom::element_type::STRING: {
            const auto text = text_of(element.get_string().value_unsafe());
            return text ? std::optional(Value::string(*text)) : std::nullopt;
        }
    }
    return Value{};
}

// One step that needs no conversion: a member, or an element by index. False: there is no such.
bool step(dom::element& element, const sql::Segment& segment) {
    if (segment.kind == sql::Segment::Kind::kName) {
        dom::object object;
        if (element.get(object) != simdjson::SUCCESS) {
            return false;
        }
        bool found = false;
        const std::string_view name = segment.name;
        for (auto at = object.begin(), end = object.end(); at != end; ++at) {
            // The first byte spares most calls of memcmp. Both texts end in a zero.
            if (at.key_length() == name.size() && *at.key_c_str() == *segment.name.c_str() &&
                at.key() == name) {
                element = at.value();
                found = true;
            }
        }
        return found;
    }
    dom::array array;
    if (element.get(array) != simdjson::SUCCESS || segment.first == 0) {
        return false;
    }
    std::int64_t at = segment.first - 1;
    if (segment.first < 0) {
        const auto size = static_cast<std::int64_t>(std::distance(array.begin(), array.end()));
        if (segment.first < -size) {
            return false;
        }
        at = size + segment.first;
    }
    return array.at(static_cast<std::size_t>(at)).get(element) == simdjson::SUCCESS;
}

}  // namespace

struct Document::Impl {
    enum class State : std::uint8_t { kUnknown, kJson, kOther, kExamined };

    explicit Impl(std::size_t bytes, std::size_t depth) : bytes_max(bytes), depth_max(depth) {}

    // A text as simdjson holds it.
    struct Parsed {
        dom::parser parser;
        std::string padded;
        dom::element root;
        std::vector<WideNumber> wide;  // with places in `root`
        std::string mended;            // what was parsed instead of the text, or empty
    };

    // simdjson reads up to SIMDJSON_PADDING bytes beyond the end, and no byte order mark.
    static simdjson::error_code run(Parsed& to, std::string_view text, std::size_t depth) {
        if (to.parser.capacity() < text.size() || to.parser.max_depth() != depth) {
            const std::size_t capacity = std::max<std::size_t>(text.size(), 4096);
            if (const auto fault = to.parser.allocate(capacity, depth); fault) {
                return fault;
            }
        }
        if (to.padded.size() < text.size() + simdjson::SIMDJSON_PADDING) {
            to.padded.resize(text.size() + simdjson::SIMDJSON_PADDING);
        }
        std::memcpy(to.padded.data(), text.data(), text.size());
        std::memset(to.padded.data() + text.size(), 0, simdjson::SIMDJSON_PADDING);
        return to.parser.parse(to.padded.data(), text.size(), false).get(to.root);
    }

    bool parse(Parsed& to, std::string_view text, bool any_depth) {
        to.mended.clear();
        text = without_mark(text);
        if (text.empty() || text.size() > bytes_max) {
            return false;
        }
        return parse_strictly(to, text, any_depth) ||
               (begins_like_json(text) && mend_json(text, to.mended) &&
                parse_strictly(to, to.mended, any_depth));
    }

    // simdjson gives up the whole text for one number or one value that is beyond it; the others
    // are to be read all the same, so it is asked again. With `any_depth` `root` may be deeper than
    // depth_max.
    bool parse_strictly(Parsed& to, std::string_view text, bool any_depth) {
        to.wide.clear();
        std::size_t depth = depth_max;
        auto fault = run(to, text, depth);
        const auto go_deeper = [&](std::string_view given) {
            if (fault == simdjson::DEPTH_ERROR && any_depth) {
                depth = given.size();
                fault = run(to, given, depth);
            }
        };
        go_deeper(text);
        if (is_bad_number(fault) && take_out_wide(text, bytes_max, narrowed, to.wide)) {
            fault = run(to, narrowed, depth);
            go_deeper(narrowed);
        }
        return fault == simdjson::SUCCESS;
    }

    // Where a path led in the payload: rules of one topic ask for the same few fields.
    struct Found {
        std::uint64_t text = 0;  // the payload it was looked for in, by number
        std::span<const sql::Segment> path;
        dom::element element;
        std::size_t steps = 0;  // of the path that it took: up to a range
        bool there = false;
    };
    static constexpr std::size_t kLately = 32;

    static std::size_t place_of(std::span<const sql::Segment> path) {
        std::size_t mixed = path.size();
        for (const sql::Segment& segment : path) {
            mixed = mixed * 31 + segment.name.size();
            if (!segment.name.empty()) {
                mixed = mixed * 31 +
                        std::size_t{7} * static_cast<unsigned char>(segment.name.front()) +
                        static_cast<unsigned char>(segment.name.back());
            }
        }
        return mixed % kLately;
    }
    const Found& find(std::span<const sql::Segment> path);

    std::size_t bytes_max;
    std::size_t depth_max;
    std::uint64_t texts = 0;  // payloads so far
    std::array<Found, kLately> lately;
    std::string_view payload;
    State state = State::kUnknown;
    Parsed parsed;  // the payload
    Parsed other;
    std::string narrowed;
    std::string flaw;  // of the payload, in State::kExamined
};

Value walk(Value value, std::span<const sql::Segment> path) {
    for (const sql::Segment& segment : path) {
        switch (segment.kind) {
            case sql::Segment::Kind::kName:
                value = value.member(segment.name);
                break;
            case sql::Segment::Kind::kIndex:
                value = value.element(segment.first);
                break;
            case sql::Segment::Kind::kRange:
                value = range_of(value, segment.first, segment.last);
                break;
        }
    }
    return value;
}

Document::Document(std::size_t bytes_max, std::size_t depth_max)
    : impl_(std::make_unique<Impl>(bytes_max, depth_max)) {}
Document::~Document() = default;

void Document::set(std::string_view payload) {
    ++impl_->texts;
    impl_->payload = payload;
    impl_->state = Impl::State::kUnknown;
}

bool Document::is_json() {
    if (impl_->state == Impl::State::kUnknown) {
        const bool ok = impl_->parse(impl_->parsed, impl_->payload, true);
        impl_->state = ok ? Impl::State::kJson : Impl::State::kOther;
    }
    return impl_->state == Impl::State::kJson;
}

bool Document::was_mended() const {
    return impl_->state == Impl::State::kJson && !impl_->parsed.mended.empty();
}

const std::string& Document::flaw() {
    const std::string_view payload = impl_->payload;
    if (std::exchange(impl_->state, Impl::State::kExamined) == Impl::State::kExamined) {
        return impl_->flaw;
    }
    if (!begins_like_json(payload)) {
        impl_->flaw.clear();
    } else if (payload.size() > impl_->bytes_max) {
        impl_->flaw = "the payload has more than the " + std::to_string(impl_->bytes_max) +
                      " bytes that are read as JSON; send it in parts";
    } else {
        impl_->flaw = "the payload is not JSON " + json_flaw(payload) +
                      "; mend the sender, or repair the text of raw_payload() for json_decode()";
    }
    return impl_->flaw;
}

const Document::Impl::Found& Document::Impl::find(std::span<const sql::Segment> path) {
    Found& found = lately[place_of(path)];
    if (found.text == texts && std::ranges::equal(found.path, path)) {
        return found;
    }
    found = {texts, path, parsed.root, 0, true};
    while (found.steps < path.size() && path[found.steps].kind != sql::Segment::Kind::kRange) {
        if (!step(found.element, path[found.steps])) {
            found.there = false;
            break;
        }
        ++found.steps;
    }
    return found;
}

std::optional<Value> Document::at(std::span<const sql::Segment> path, Arena& arena,
                                  bool& too_deep) {
    const Impl::Found& found = impl_->find(path);
    if (!found.there) {
        return Value{};
    }
    Converter converter(arena, impl_->parsed.wide, false, impl_->depth_max);
    auto value = converter.convert(found.element);
    too_deep = converter.too_deep();
    if (value && found.steps < path.size()) {
        value = walk(*value, path.subspan(found.steps));
    }
    return value;
}

std::optional<Value> Document::decode(std::string_view text, Arena& arena, bool& ok) {
    ok = impl_->parse(impl_->other, text, false);
    return ok ? Converter(arena, impl_->other.wide, true, impl_->depth_max)
                    .convert(impl_->other.root)
              : Value{};
}

}  // namespace causeway::rules
