// Writes each batch to S3 as one object for each folder that its records name.
#include <map>

#include "core/base/concat.h"
#include "core/io/clock.h"
#include "rules/destination/web/s3_protocol.h"
#include "rules/destination/web/stores.h"
#include "rules/destination/web/web_client.h"
#include "rules/sink/http_body.h"

namespace causeway::rules {
namespace {

class S3Bucket final : public Destination {
public:
    explicit S3Bucket(const DestinationOptions& options)
        : settings_(options.settings), client_(options) {}

    std::vector<DeliveryOutcome> write(std::span<const Record> records,
                                       Deadline& deadline) override {
        std::map<std::string_view, std::vector<std::size_t>> folders;
        for (std::size_t i = 0; i < records.size(); ++i) {
            folders[records[i].property(":folder")].push_back(i);
        }
        std::vector<DeliveryOutcome> outcomes(records.size());
        DeliveryOutcome last = delivered();
        // Folders go in the order of their first records, so the oldest is never left behind.
        for (std::size_t first = 0; first < records.size(); ++first) {
            const std::vector<std::size_t>& places = folders[records[first].property(":folder")];
            if (places.front() != first) {
                continue;
            }
            if (last.kind != OutcomeKind::kRetry) {
                std::string lines;
                for (const std::size_t at : places) {
                    append_object_line(records[at], lines);
                }
                last = put(records[first], lines, deadline).outcome;
            }
            for (const std::size_t at : places) {
                outcomes[at] = last;
            }
        }
        return outcomes;
    }

    std::vector<TrialStep> examine(const Record* sample, Deadline& deadline) override {
        const curl::Reply listing = request({"GET", {}, "list-type=2&max-keys=0", {}}, deadline);
        const bool listed =
            listing.status == 200 && listing.body.find("<ListBucketResult") != std::string::npos;
        const bool denied = s3_element(listing.body, "Code") == "AccessDenied";
        auto steps = client_.steps_to(
            {"bucket", true,
             listed ? "it exists" : "the key may not list it, and does not need to"},
            listed || denied ? delivered() : s3_outcome(listing));
        if (sample == nullptr || !steps.back().passed) {
            return steps;
        }
        std::string line;
        append_object_line(*sample, line);
        const auto [key, outcome] = put(*sample, line, deadline);
        const bool gone = outcome.kind == OutcomeKind::kDelivered &&
                          request({"DELETE", key, {}, {}}, deadline).status / 100 == 2;
        steps.push_back(step_of(
            "object", outcome,
            concat(key, " was written, and ", gone ? "deleted again" : "could not be deleted")));
        return steps;
    }

private:
    struct Stored {
        std::string key;
        DeliveryOutcome outcome;
    };

    Stored put(const Record& first, std::string_view lines, Deadline& deadline) {
        const auto content = gzip(lines);
        if (!content) {
            return {{}, to_retry("object: " + content.error().message)};
        }
        Stored stored{object_key(settings_.text("object_key"), first, *content), {}};
        stored.outcome =
            stored.key.size() > kObjectKeyBytesMax
                ? refused("key: it would have more than 1,024 bytes",
                          R"(shorten the action's "folder" or the sink's "object_key")")
                : s3_outcome(request({"PUT", stored.key, {}, *content}, deadline));
        // Without a folder, only the operator has a say in the key.
        if (stored.outcome.kind == OutcomeKind::kPermanent && first.property(":folder").empty()) {
            stored.outcome.kind = OutcomeKind::kRetry;
        }
        return stored;
    }

    curl::Reply request(const S3Request& what, Deadline& deadline) {
        return client_.request(signed_call(settings_, what, io::SystemClock().wall_ms()), what.body,
                               deadline);
    }

    const SinkSettings settings_;
    WebClient client_;
};

}  // namespace

std::unique_ptr<Destination> make_s3(const DestinationOptions& options) {
    return std::make_unique<S3Bucket>(options);
}

}  // namespace causeway::rules
