#include "gateway/program/serve/rules/bridge_filters.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>
#include <nlohmann/json.hpp>

#include "certs/files.h"
#include "core/io/text_file.h"
#include "core/message/topic.h"

namespace causeway::root {
namespace {

constexpr std::size_t kFormerFiltersMax = 256;
constexpr std::size_t kFiltersFileBytesMax = 16U << 20U;
constexpr const char* kSessionSuffix = "/session";

std::vector<std::string> remote_filters(std::span<const rules::TopicWay> ways) {
    std::vector<std::string> filters;
    for (const rules::TopicWay& way : ways) {
        filters.push_back(way.from_filter);
    }
    return filters;
}

}  // namespace

BridgeFilters::BridgeFilters(const std::string& data_dir) : path_(data_dir + kFile) {
    const auto all = nlohmann::json::parse(io::read_text(path_, kFiltersFileBytesMax).value_or(""),
                                           nullptr, false);
    if (!all.is_object()) {
        return;
    }
    for (const auto& sink : all.items()) {
        for (const nlohmann::json& filter : sink.value()) {
            if (filter.is_string() && (sink.key().ends_with(kSessionSuffix) ||
                                       valid_topic_filter(filter.get<std::string>()))) {
                by_sink_[sink.key()].push_back(filter.get<std::string>());
            }
        }
    }
}

std::vector<std::string> BridgeFilters::note(const std::string& sink,
                                             std::span<const rules::TopicWay> ways) {
    std::vector<std::string> filters = remote_filters(ways);
    std::vector<std::string> former;
    for (const std::string& filter : by_sink_[sink]) {
        if (std::ranges::count(filters, filter) == 0 && former.size() < kFormerFiltersMax) {
            former.push_back(filter);
        }
    }
    filters.insert(filters.end(), former.begin(), former.end());
    store(sink, std::move(filters));
    return former;
}

void BridgeFilters::settle(const std::string& sink, std::span<const rules::TopicWay> ways) {
    store(sink, remote_filters(ways));
}

std::string BridgeFilters::session(const std::string& sink) const {
    const auto found = by_sink_.find(sink + kSessionSuffix);
    return found == by_sink_.end() || found->second.empty() ? "" : found->second.front();
}

void BridgeFilters::note_session(const std::string& sink, const std::string& name) {
    if (session(sink) != name) {
        store(sink + kSessionSuffix, {name});
    }
}

void BridgeFilters::store(const std::string& sink, std::vector<std::string> filters) {
    if (by_sink_[sink] == filters) {
        return;
    }
    by_sink_[sink] = std::move(filters);
    const std::string text = nlohmann::json(by_sink_).dump() + "\n";
    if (const auto written = certs::write_file(path_, text, {0600, true}); !written) {
        spdlog::warn("sink {}: {}; filters that are removed may stay at the other broker", sink,
                     written.error().message);
    }
}

}  // namespace causeway::root
