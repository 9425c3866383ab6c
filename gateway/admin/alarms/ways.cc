#include "gateway/admin/alarms/ways.h"

#include <absl/strings/str_cat.h>

namespace causeway::alarms {
namespace {

// Sightings are a 16th of the age apart, so a way that stands still for a year has about 300.
constexpr MonoMs kSightingsPerAge = 16;

}  // namespace

void WayAges::judge(state::AlarmFiguresBySet& sets, MonoMs now) {
    auto before = std::exchange(seen_, {});
    for (auto& [from, set] : sets) {
        for (auto& [to, way] : set.peer_channels) {
            way.age_ms = 0;
            if (way.items == 0 || way.last_acknowledged_number == way.last_item_number) {
                continue;
            }
            std::vector<Seen>& seen = seen_[{from, to}] = std::move(before[{from, to}]);
            std::erase_if(seen, [acked = way.last_acknowledged_number](const Seen& one) {
                return one.newest <= acked;
            });
            if (seen.empty() || now - seen.back().at > (now - seen.front().at) / kSightingsPerAge) {
                seen.push_back({way.last_item_number, now});
            }
            way.age_ms = now - seen.front().at;
        }
    }
}

// There is a way for each pair of sets, so the empty ones get no series.
std::string way_metrics(const state::AlarmFiguresBySet& sets) {
    using state::PeerChannelFigures;
    std::string text;
    const auto gauge = [&](const char* name, const char* help,
                           std::uint64_t PeerChannelFigures::* figure, std::uint64_t unit) {
        absl::StrAppend(&text, "# HELP ", name, " ", help, "\n# TYPE ", name, " gauge\n");
        for (const auto& [from, set] : sets) {
            for (const auto& [to, way] : set.peer_channels) {
                if (way.items != 0) {
                    absl::StrAppend(&text, name, "{from=\"", from, "\",to=\"", to, "\"} ",
                                    way.*figure / unit, "\n");
                }
            }
        }
    };
    gauge("causeway_way_items",
          "Items that waited in one set for another when the alarms last looked. An empty channel "
          "has no series. Labels: from, to",
          &PeerChannelFigures::items, 1);
    gauge("causeway_way_bytes",
          "Bytes that waited in one set for another when the alarms last looked. Labels: from, to",
          &PeerChannelFigures::bytes, 1);
    gauge("causeway_way_age_seconds",
          "How long this leader has seen the oldest item wait in one set for another. Labels: "
          "from, to",
          &PeerChannelFigures::age_ms, 1'000);
    return text;
}

}  // namespace causeway::alarms
