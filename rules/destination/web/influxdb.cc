// Writes batches of points by the HTTP API of InfluxDB 1 or 2.
//
// A server that refuses a request names only its first bad line, if any, and may have stored the
// others. Writing a point again changes nothing, so a refused request is sent again in two parts,
// until every part is either taken or bad as a whole.
#include <algorithm>
#include <optional>
#include <utility>

#include <absl/container/flat_hash_map.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/curl/url.h"
#include "rules/destination/web/line_protocol.h"
#include "rules/destination/web/stores.h"
#include "rules/destination/web/web_client.h"
#include "rules/sink/http_body.h"

namespace causeway::rules {
namespace {

class InfluxDb final : public Destination {
public:
    explicit InfluxDb(const DestinationOptions& options)
        : settings_(options.settings),
          place_(settings_.text("bucket").empty() ? "database" : "bucket"),
          client_(options) {
        const auto query = [&](std::string_view name, std::string_view key) {
            const std::string& value = settings_.text(key);
            return value.empty() ? "" : concat("&", name, "=", curl::escape(value));
        };
        call_.method = "POST";
        call_.url =
            concat(client_.url(), place_ == "bucket" ? "/api/v2" : "", "/write?precision=ns",
                   query("db", "database"), query("rp", "retention_policy"), query("org", "org"),
                   query("bucket", "bucket"));
        call_.headers.emplace_back("Content-Type", "text/plain; charset=utf-8");
        if (const std::string& user = settings_.text("user"); !user.empty()) {
            const std::string login = to_base64(user + ":" + settings_.text("password"));
            client_.hide(login);
            call_.headers.emplace_back("Authorization", "Basic " + login);
        } else if (const std::string& token = settings_.text("token"); !token.empty()) {
            call_.headers.emplace_back("Authorization", "Token " + token);
        }
    }

    std::vector<DeliveryOutcome> write(std::span<const Record> records,
                                       Deadline& deadline) override {
        probed_ = false;
        if (!dialect_ && std::ranges::any_of(records, depends_on_dialect)) {
            if (const DeliveryOutcome outcome = probe(deadline); !probed_) {
                return {records.size(), outcome};
            }
        }
        const LineFormat format{settings_.list("integers"), settings_.flag("delivery_id"),
                                dialect_.value_or(LineDialect::kOther),
                                time_unit_named(settings_.text("time_unit"))};
        std::vector<DeliveryOutcome> outcomes(records.size());
        std::vector<Line> lines;
        absl::flat_hash_map<std::size_t, std::size_t> shapes;
        for (std::size_t i = 0; i < records.size(); ++i) {
            if (auto made = point_line(records[i], format)) {
                const std::size_t shape = shapes.try_emplace(made->shape, i).first->second;
                lines.push_back({std::move(made->text), shape, &outcomes[i]});
            } else {
                outcomes[i] = refused("point: " + made.error().message);
                outcomes[i].certain = made.error().message.ends_with(kNeedsTimeUnit);
            }
        }
        write_in_parts(lines, deadline);
        return outcomes;
    }

    std::vector<TrialStep> examine(const Record* sample, Deadline& deadline) override {
        auto steps =
            client_.steps_to({place_, true, "the server takes points for it"}, probe(deadline));
        if (sample == nullptr || !steps.back().passed) {
            return steps;
        }
        Record marked = *sample;  // In a series of its own, it replaces no point of a device.
        marked.properties.push_back({"causeway_test", "yes"});
        const DeliveryOutcome outcome = write({&marked, 1}, deadline).front();
        const bool gone = outcome.kind == OutcomeKind::kDelivered && drop_trial(deadline);
        steps.push_back(step_of("point", outcome,
                                gone ? "it was written, and deleted again"
                                     : "it was written, and stays with the tag causeway_test=yes"));
        return steps;
    }

private:
    struct Line {
        std::string text;
        std::size_t shape = 0;  // the place in the batch of the first that has the same
        DeliveryOutcome* outcome = nullptr;
    };

    static bool depends_on_dialect(const Record& record) {
        const auto in = [](std::string_view text) { return text.find('\\') != text.npos; };
        return in(record.body) || std::ranges::any_of(record.properties, [&](const auto& one) {
                   return in(one.name) || in(one.value);
               });
    }

    void write_in_parts(std::span<Line> all, Deadline& deadline) {
        std::optional<DeliveryOutcome> failure;
        std::vector<std::span<Line>> parts(all.empty() ? 0 : 1, all);
        while (!parts.empty()) {
            const std::span<Line> part = parts.back();
            parts.pop_back();
            const auto outcome = failure ? failure : attempt(part, deadline);
            if (!outcome) {
                const std::size_t first = divide(part);
                parts.insert(parts.end(), {part.subspan(first), part.first(first)});
                continue;
            }
            failure = outcome->kind == OutcomeKind::kRetry ? outcome : std::nullopt;
            for (const Line& line : part) {
                *line.outcome = *outcome;
            }
        }
    }

    // Returns the size of the first part. Lines of one shape stay together if they can, since a
    // conflict of types hits them all, and then costs a few requests rather than some for each.
    static std::size_t divide(std::span<Line> lines) {
        std::ranges::stable_sort(lines, {}, &Line::shape);
        const std::size_t half = lines.size() / 2;
        const std::size_t shape = std::max(lines[half].shape, lines.front().shape + 1);
        const auto cut = std::ranges::lower_bound(lines, shape, {}, &Line::shape);
        return cut == lines.end() ? half : static_cast<std::size_t>(cut - lines.begin());
    }

    // Nothing: some of these lines are refused, or they are too many at once.
    std::optional<DeliveryOutcome> attempt(std::span<const Line> lines, Deadline& deadline) {
        std::string body;
        for (const Line& line : lines) {
            body += line.text;
        }
        const curl::Reply reply = post(body, deadline);
        if (reply.status == 204) {
            return delivered();
        }
        if (reply.status != 400 && reply.status != 413 && reply.status != 422) {
            return failure_of(reply);
        }
        // A wrong path, or HTTP at a port for TLS, is answered with 400 too.
        if (DeliveryOutcome outcome = probed_ ? delivered() : probe(deadline); !probed_) {
            return outcome;
        }
        const std::string words = influx_words(reply);
        if (lines.size() > 1 && !words.ends_with(concat(" dropped=", lines.size()))) {
            return std::nullopt;
        }
        if (reply.status == 413) {
            return refused("point: it is too large for the server", "raise its max-body-size");
        }
        return refused("point: " + words,
                       words.find("type conflict") == std::string::npos
                           ? ""
                           : R"(a field keeps its first type: cast it, or check "integers")");
    }

    DeliveryOutcome probe(Deadline& deadline) {
        const curl::Reply reply = post(kProbeLine, deadline);
        probed_ = has_read_probe(reply);
        if (!probed_) {
            return failure_of(reply);
        }
        dialect_ = dialect_of(reply);
        return delivered();
    }

    curl::Reply post(std::string_view body, Deadline& deadline) {
        constexpr std::size_t kPlainBytesMax = 1'024;
        curl::Call call = call_;
        const auto packed = body.size() > kPlainBytesMax ? gzip(body) : fail("not worth it");
        if (packed) {
            call.headers.emplace_back("Content-Encoding", "gzip");
        }
        return client_.request(call, packed ? *packed : body, deadline);
    }

    [[nodiscard]] DeliveryOutcome failure_of(const curl::Reply& reply) const {
        const std::string words = influx_words(reply);
        DeliveryOutcome outcome = retry_of(reply, words);
        if (reply.status == 401 || reply.status == 403) {
            outcome.reason = "login: " + outcome.reason;
            outcome.detail = R"(check "user" and "password", or "token", and their right to write)";
        } else if (reply.status == 404 && reply.body.starts_with('{')) {
            outcome.reason = concat(place_, ": ", words);
            outcome.detail = concat("create it on the server, or correct \"", place_, "\"");
        } else if (words.starts_with("retention policy not found")) {
            outcome.detail = R"(create it on the server, or correct "retention_policy")";
        } else if (reply.status == 404 && place_ == "bucket") {
            outcome.detail += R"(; InfluxDB 1 takes "database" instead of "bucket")";
        }
        return outcome;
    }

    // Only InfluxDB 1 lets one who may write delete too.
    bool drop_trial(Deadline& deadline) {
        if (place_ != "database" || dialect_ != LineDialect::kInfluxDb) {
            return false;
        }
        curl::Call call = call_;
        call.url = concat(client_.url(), "/query?db=", curl::escape(settings_.text("database")),
                          "&q=", curl::escape("DROP SERIES WHERE causeway_test = 'yes'"));
        const curl::Reply reply = client_.request(call, {}, deadline);
        return reply.status == 200 && reply.body.find("error") == std::string::npos;
    }

    const SinkSettings settings_;
    const std::string place_;  // the setting that says where points go
    WebClient client_;
    curl::Call call_;
    std::optional<LineDialect> dialect_;
    bool probed_ = false;  // with success, during this batch
};

}  // namespace

std::unique_ptr<Destination> make_influxdb(const DestinationOptions& options) {
    return std::make_unique<InfluxDb>(options);
}

}  // namespace causeway::rules
