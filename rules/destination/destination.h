// The Destination port: one connection to a database, broker or store, which takes batches. It has
// a thread to itself (pool.h) and may block, but only as long as its Deadline allows. Batching,
// order, retrying, dead letters and hiding secrets are done for it. Source: docs/rules/sinks.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rules/destination/deadline.h"
#include "rules/kinds/settings.h"
#include "rules/sink/http_request.h"
#include "rules/sink/sink.h"

namespace causeway::rules {

struct DestinationTls {
    bool on = false;        // the sink has the key "tls"; with a URL, the scheme decides
    std::string ca_file;    // PEM, and no other CA counts; empty: the system's CAs
    std::string cert_file;  // PEM of our certificate; empty: none
    std::string key_file;
    bool verify = true;  // the chain and the host's name

    friend bool operator==(const DestinationTls&, const DestinationTls&) = default;
};

struct DestinationOptions {
    std::string sink;              // its id
    std::string kind;              // SinkKind::name
    std::string node;              // this node's name
    std::uint32_t connection = 0;  // which of the sink's "connections" on this node
    SinkSettings settings;         // with the values of its secrets
    std::vector<std::string> secrets;
    DestinationTls tls;
    std::uint32_t timeout_ms = 10'000;
    std::uint32_t items_max = 1'000;  // of a batch
    std::uint32_t bytes_max = 1U << 20U;
    std::uint32_t wait_ms = 0;
    bool keeps_refused = false;     // false: refused deliveries are lost
    std::uint32_t node_number = 1;  // in the cluster
    std::uint32_t per_s_max = 0;    // of deliveries; 0: no limit
    std::size_t files_max = 0;      // the most files that a connection has open

    friend bool operator==(const DestinationOptions&, const DestinationOptions&) = default;
};

// One delivery. The views are into its bytes.
struct Record {
    // The same in every attempt, and unique among all hubs' deliveries: kDeliveryIdBytes of ASCII.
    std::string_view id;
    std::uint64_t made_at_ms = 0;  // since the Unix epoch; the same in every attempt
    std::string_view key;          // any bytes; may be empty
    std::string_view body;
    // The action's templates as ":name", and the entries of its map. All are UTF-8.
    std::vector<HttpHeaderView> properties;
    std::string_view bytes;  // the whole delivery, for trace::onward_context()

    // What the template ":name" has made; empty if there is none.
    [[nodiscard]] std::string_view property(std::string_view name) const;
};

// Nothing: these bytes are no delivery to a destination.
[[nodiscard]] std::optional<Record> parse_record(std::string_view bytes, std::string_view key);

// A step of `causeway sink test`, such as "TLS", "login" or "table", with what the server said.
struct TrialStep {
    std::string name;
    bool passed = false;
    std::string said;
};

class Destination {
public:
    virtual ~Destination() = default;

    // Effect: connects if need be, and writes the records in their order. Returns an outcome for
    // each. kDelivered: the server has it for good. kPermanent: this record is refused as it is,
    // while the others are not held up. kRetry: anything else, such as a server that is offline or
    // full, a refused login or a missing table. Where the server allows it, no record is written
    // after one that is to be retried. After a kRetry the next batch gets a new destination, unless
    // the outcome was `over_quota`.
    virtual std::vector<DeliveryOutcome> write(std::span<const Record> records,
                                               Deadline& deadline) = 0;

    // Called about once a second while there is nothing to write. False: destroy this destination.
    virtual bool idle(Deadline& /*deadline*/) { return true; }

    // The servers that this destination has learned of, beside those in its settings. The one
    // that replaces it inherits them before its first write.
    [[nodiscard]] virtual std::vector<std::string> learned_servers() const { return {}; }
    virtual void inherit_servers(const std::vector<std::string>& /*servers*/) {}

    // Effect: tries the steps that follow name lookup and connecting, until one fails. The last
    // step writes `sample` if there is one, and undoes that where it can.
    virtual std::vector<TrialStep> examine(const Record* sample, Deadline& deadline) = 0;
};

// Makes an unconnected destination, so it cannot fail. Called on the destination's thread.
using MakeDestination = std::function<std::unique_ptr<Destination>(const DestinationOptions&)>;

// `reason` begins with a class, such as "connect: ", "tls: ", "login: ", "timeout: " or "row: ".
// `remedy` says what an operator can do. The pool makes both printable and hides secrets in them.
[[nodiscard]] inline DeliveryOutcome to_retry(std::string reason, std::string remedy = {}) {
    return {OutcomeKind::kRetry, 0, std::move(reason), std::move(remedy)};
}
[[nodiscard]] inline DeliveryOutcome refused(std::string reason, std::string remedy = {}) {
    return {OutcomeKind::kPermanent, 0, std::move(reason), std::move(remedy)};
}
[[nodiscard]] inline DeliveryOutcome no_thread() {
    return to_retry("threads: this node may not have any more",
                    "raise that limit (ulimit -u, or TasksMax of the service)");
}
[[nodiscard]] inline DeliveryOutcome delivered() { return {OutcomeKind::kDelivered, 0, {}}; }

}  // namespace causeway::rules
