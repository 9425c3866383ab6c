#include "gateway/admin/usage/node_use.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "core/base/one_line.h"
#include "gateway/admin/usage/summary.h"
#include "gateway/http/json_body.h"

namespace causeway::usage {
namespace {

constexpr const char* kConnectionsQuestion = "owners";

void add_connections(const api::NodeSays& says, Connected& all) {
    const api::Json answer = api::parse_json(says.text.value_or(""));
    const auto owners = answer.find("connections");
    if (owners == answer.end() || !owners->is_object()) {
        all.missing_nodes.push_back(says.node);
        return;
    }
    for (const auto& item : owners->items()) {
        const std::uint64_t count =
            item.value().is_number_unsigned() ? item.value().get<std::uint64_t>() : 0;
        Connected::Owner& owner = all.owners[item.key()];
        owner.connections += count;
        if (count > owner.busiest_node_connections) {
            owner.busiest_node = says.node;
            owner.busiest_node_connections = count;
        }
    }
}

prometheus::ClientMetric& add_sample_of(const std::string& owner,
                                        prometheus::MetricFamily& family) {
    prometheus::ClientMetric& sample = family.metric.emplace_back();
    sample.label.push_back({"owner", one_line(owner)});
    return sample;
}

void add_hits(const identity::QuotaHits::ByOwner& hits, const char* quota,
              const auth::Catalogue& catalogue, prometheus::MetricFamily& family) {
    for (const auto& [owner, count] : hits) {
        if (catalogue.quota(owner) != nullptr) {
            prometheus::ClientMetric& sample = add_sample_of(owner, family);
            sample.label.push_back({"quota", quota});
            sample.counter.value = static_cast<double>(count);
        }
    }
}

}  // namespace

NodeUse::NodeUse(Parts parts, const registry::Directory& directory)
    : parts_(parts), directory_(directory) {
    parts.questions.add(kConnectionsQuestion,
                        [&counts = parts.counts](std::string_view, api::Questions::Reply reply) {
                            api::Json answer;
                            answer["connections"] = counts.connections();
                            reply(api::compact_json(answer));
                        });
}

void NodeUse::ask_all(absl::AnyInvocable<void(Connected)> take) const {
    parts_.questions.ask_all(
        kConnectionsQuestion, {},
        [told = std::move(take)](const std::vector<api::NodeSays>& said) mutable {
            Connected all;
            for (const api::NodeSays& says : said) {
                add_connections(says, all);
            }
            told(std::move(all));
        });
}

std::string NodeUse::metrics() const {
    constexpr auto kGauge = prometheus::MetricType::Gauge;
    prometheus::MetricFamily open{"causeway_owner_connections",
                                  "Connections to this node of the 20 owners that have most, and "
                                  "of those with a quota of connections. Labels: owner",
                                  kGauge,
                                  {}};
    prometheus::MetricFamily allowed{"causeway_owner_connections_quota",
                                     "An owner's quota of connections. Labels: owner",
                                     kGauge,
                                     {}};
    prometheus::MetricFamily hits{
        "causeway_quota_hits_total",
        "Times that the quota connections refused a client or request, or that the quota rates "
        "refused or delayed one. Labels: owner, quota",
        prometheus::MetricType::Counter,
        {}};
    const auto catalogue = directory_.shared_catalogue();
    const auto counts = parts_.counts.connections();
    using Entry = std::pair<std::string, std::uint64_t>;
    std::vector<Entry> ranked(counts.begin(), counts.end());
    std::ranges::stable_sort(ranked, std::greater{}, &Entry::second);
    for (std::size_t i = 0; i < ranked.size(); ++i) {
        const auto& [owner, count] = ranked[i];
        const auth::Quota* quota = catalogue->quota(owner);
        const std::uint32_t most = quota == nullptr ? 0 : quota->connections_max;
        if (i < kOwnersInMetricsMax || most != 0) {
            add_sample_of(owner, open).gauge.value = static_cast<double>(count);
        }
        if (most != 0) {
            add_sample_of(owner, allowed).gauge.value = most;
        }
    }
    add_hits(parts_.counts.hits().all(), "connections", *catalogue, hits);
    add_hits(parts_.rates.hits(), "rates", *catalogue, hits);
    return prometheus::TextSerializer().Serialize({open, allowed, hits});
}

}  // namespace causeway::usage
