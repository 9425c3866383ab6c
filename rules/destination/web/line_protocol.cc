#include "rules/destination/web/line_protocol.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_set.h>

#include "core/base/concat.h"
#include "core/base/one_line.h"
#include "rules/destination/times.h"
#include "rules/engine/json_text.h"

namespace causeway::rules {
namespace {

constexpr std::string_view kIdField = "delivery_id";
constexpr std::uint64_t kNsPerMs = 1'000'000;

std::optional<std::uint64_t> digits_of(std::string_view text, int base = 10) {
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), value, base);
    return error == std::errc() && end == text.end() ? std::optional(value) : std::nullopt;
}

// A number with its point moved, so that it is in milliseconds. Any other text stays. Nothing: it
// needs a unit.
std::optional<std::string> in_milliseconds(std::string_view time, TimeUnit unit) {
    const std::size_t dot = std::min(time.find('.'), time.size());
    if (dot == 0 || time.find_first_not_of("0123456789.") != std::string_view::npos ||
        time_in_text(time)) {
        return std::string(time);
    }
    const auto power = power_to_ms(static_cast<std::int64_t>(dot), unit);
    if (power.value_or(0) == 0) {
        return power ? std::optional(std::string(time)) : std::nullopt;
    }
    const std::string_view fraction = time.substr(std::min(dot + 1, time.size()));
    std::string moved = concat("000000", time.substr(0, dot), fraction, "000000");
    const auto point =
        static_cast<std::size_t>(static_cast<std::int64_t>(6 + dot) + power.value_or(0));
    if (moved.find_first_not_of('0', point) == std::string::npos) {
        return moved.substr(0, point);
    }
    return moved.insert(point, ".");
}

// A point replaces one of the same series and time. So the id fills the digits below the
// millisecond: they ascend with its counter, and the incarnation keeps sets and nodes apart.
std::optional<std::uint64_t> nanoseconds_of(const Record& record, std::string_view time) {
    constexpr std::uint64_t kMsMax = 9'223'372'036'853;
    const std::size_t dot = time.find('.');
    auto ms = time.empty() ? record.made_at_ms : digits_of(time.substr(0, dot));
    std::optional<std::uint64_t> below;
    if (const auto written = time_in_text(time)) {
        // One before 1970 wraps round, and so is beyond kMsMax.
        ms = static_cast<std::uint64_t>(absl::ToUnixMillis(*written));
        const auto ns = static_cast<std::uint64_t>(absl::ToUnixNanos(*written)) % kNsPerMs;
        below = ns != 0 ? std::optional(ns) : std::nullopt;
    } else if (dot != std::string_view::npos) {
        below = digits_of(concat(time.substr(dot + 1), "000000").substr(0, 6));
        ms = below ? ms : std::nullopt;
    }
    if (!below) {
        const std::size_t dash = record.id.find('-');
        below = (digits_of(record.id.substr(0, dash), 16).value_or(0) % kNsPerMs +
                 digits_of(record.id.substr(dash + 1), 16).value_or(0)) %
                kNsPerMs;
    }
    return ms && below && *ms <= kMsMax ? std::optional(*ms * kNsPerMs + *below) : std::nullopt;
}

std::optional<std::int64_t> whole_of(const JsonNode& value) {
    constexpr double kExactMax = 0x1p53;
    if (value.is(JsonNode::Kind::kInteger)) {
        return value.integer;
    }
    const bool whole = value.is(JsonNode::Kind::kDecimal) && value.text.empty() &&
                       std::abs(value.decimal) <= kExactMax &&
                       std::trunc(value.decimal) == value.decimal;
    return whole ? std::optional(static_cast<std::int64_t>(value.decimal)) : std::nullopt;
}

class LineWriter {
public:
    LineWriter(const Record& record, const LineFormat& format)
        : record_(record), format_(format), influx_(format.dialect == LineDialect::kInfluxDb) {}

    Result<PointLine> run() {
        const auto body = outline_json_text(record_.body);
        if (!body || !body->is(JsonNode::Kind::kObject)) {
            return fail(body ? "the body is not a JSON object" : "body: " + body.error().message);
        }
        series();
        fields(*body, {});
        if (names_.empty()) {
            fault("the body has no field besides tags and nulls");
        }
        if (format_.with_id) {
            begin_field(std::string(kIdField), 's');
            quoted(record_.id);
        }
        const auto in_ms = in_milliseconds(record_.property(":time"), format_.time_unit);
        const auto time = in_ms ? nanoseconds_of(record_, *in_ms) : std::nullopt;
        if (!in_ms) {
            fault(concat("the time ", shown(record_.property(":time")), " ", kNeedsTimeUnit));
        } else if (may_be_clock(record_.property(":time"), format_.time_unit)) {
            fault(concat("the time ", shown(record_.property(":time")), " ", kMayBeClock));
        } else if (!time) {
            fault(concat("the time ", shown(record_.property(":time")),
                         " is neither in milliseconds since 1970 nor in RFC 3339"));
        }
        append_all(out_, " ", time.value_or(0), "\n");
        if (out_.size() > kLineBytesMax) {
            return fail("it has more than 256 KiB");
        }
        if (!fault_.empty()) {
            return fail(fault_);
        }
        return PointLine{std::move(out_), std::hash<std::string>()(shape_)};
    }

private:
    static std::string shown(std::string_view text) { return "'" + first_words(text, 60) + "'"; }

    void fault(std::string why) {
        if (fault_.empty()) {
            fault_ = std::move(why);
        }
    }

    void series() {
        const std::string_view measurement = record_.property(":measurement");
        if (measurement.starts_with('#')) {
            fault("a measurement that begins with # would be a comment");
        }
        name("the measurement", measurement, ", ");
        shape_ = out_;
        std::vector<HttpHeaderView> tags = record_.properties;
        std::ranges::sort(tags, {}, &HttpHeaderView::name);
        for (const auto& [key, value] : tags) {
            if (!key.starts_with(':') && !value.empty()) {
                out_ += ',';
                name("the tag", key, ", =");
                out_ += '=';
                name("the tag's value", value, ", =");
            }
        }
    }

    void name(std::string_view what, std::string_view text, std::string_view escaped) {
        const auto cannot = [&](std::string_view why) {
            fault(concat(what, " ", shown(text), " cannot be written, as it ", why));
        };
        if (text.empty() || text[0] == '\t') {
            cannot("is empty or begins with a tab");
        }
        for (std::size_t at = 0; at < text.size(); ++at) {
            const char c = text[at];
            if (c == '\n' || c == '\0') {
                cannot("has a line break or NUL");
            } else if (c == '\\' && influx_ &&
                       (at + 1 == text.size() || text.find_first_of(", =\"", at) == at + 1)) {
                cannot("has a backslash at its end, or before a comma, blank, = or quote");
            } else if (escaped.find(c) != std::string_view::npos || (c == '\\' && !influx_)) {
                out_ += '\\';
            }
            out_ += c;
        }
    }

    void quoted(std::string_view text) {
        out_ += '"';
        for (const char c : text) {
            const bool breaks = c == '\n' && !influx_;
            if (c == '"' || c == '\\' || breaks) {
                out_ += '\\';
            }
            out_ += breaks ? 'n' : c;
        }
        out_ += '"';
    }

    void begin_field(const std::string& key, char type) {
        out_ += names_.empty() ? ' ' : ',';
        if (!names_.insert(key).second) {
            fault(concat("the field ", shown(key), " would be there twice"));
        } else if (key == "time") {
            fault(R"(no field can be named time; use it as the action's "time", or rename it)");
        } else if (!influx_ && key.find('"') != std::string::npos) {
            fault(concat("the field ", shown(key), " cannot be written, as it has a quote"));
        }
        name("the field", key, ", =");
        out_ += '=';
        shape_.append(key).append({'\n', type});
    }

    // The reader of JSON bounds the depth.
    void fields(const JsonNode& object, const std::string& prefix) {
        for (const JsonMember& member : object.members) {
            const std::string key = prefix + member.key;
            if (key.size() > kFieldNameBytesMax) {
                fault(concat("the name of the field ", shown(key), " has more than 1,024 bytes"));
            }
            if (!fault_.empty() || out_.size() > kLineBytesMax) {
                return;
            }
            if (member.value.is(JsonNode::Kind::kObject)) {
                fields(outline_json(record_.body, member.value), key + "_");
            } else if (!member.value.is(JsonNode::Kind::kNull)) {
                field(key, member.value);
            }
        }
    }

    void field(const std::string& key, const JsonNode& value) {
        const std::string_view text =
            value.is(JsonNode::Kind::kString)
                ? value.text
                : record_.body.substr(value.offset, value.end - value.offset);
        const bool is_tag = !key.starts_with(':') &&
                            std::ranges::count(record_.properties, HttpHeaderView{key, text}) != 0;
        if (is_tag || (key == "time" && !record_.property(":time").empty())) {
            return;
        }
        if (std::ranges::count(format_.integers, key) != 0) {
            const auto whole = whole_of(value);
            if (!whole) {
                fault(
                    concat("the field ", shown(key), R"( is in "integers", but is )", shown(text)));
            }
            begin_field(key, 'i');
            append_all(out_, whole.value_or(0), "i");
        } else if (value.is(JsonNode::Kind::kString) || value.is(JsonNode::Kind::kArray)) {
            begin_field(key, 's');
            quoted(text);
        } else {
            begin_field(key, value.is(JsonNode::Kind::kBoolean) ? 'b' : 'f');
            out_ += text;
        }
    }

    const Record& record_;
    const LineFormat& format_;
    bool influx_;
    std::string out_;
    std::string shape_;
    std::string fault_;  // the first
    absl::flat_hash_set<std::string> names_;
};

}  // namespace

Result<PointLine> point_line(const Record& record, const LineFormat& format) {
    return LineWriter(record, format).run();
}

bool has_read_probe(const curl::Reply& reply) {
    return reply.status == 204 || ((reply.status == 400 || reply.status == 422) &&
                                   (reply.body.find(kProbeLine) != std::string::npos ||
                                    reply.body.find("line protocol") != std::string::npos));
}

LineDialect dialect_of(const curl::Reply& to_probe) {
    return to_probe.body.find(concat("unable to parse '", kProbeLine)) != std::string::npos
               ? LineDialect::kInfluxDb
               : LineDialect::kOther;
}

std::string influx_words(const curl::Reply& reply) {
    constexpr std::size_t kEndBytes = 90;
    std::string words = reply.body;
    if (const auto json = outline_json_text(reply.body)) {
        for (const std::string_view key : {"error", "message"}) {
            const JsonNode* said = json->find(key);
            words = said != nullptr ? said->text : words;
        }
    }
    if (words.size() > 2 * kEndBytes + 3) {
        words.replace(kEndBytes, words.size() - 2 * kEndBytes, "...");
    }
    return one_line(words);
}

}  // namespace causeway::rules
