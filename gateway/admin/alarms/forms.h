// Alarms as text: stored and between nodes (docs/formats/control.md), and for users. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/members/vitals.h"
#include "gateway/admin/alarms/alarm.h"
#include "gateway/admin/alarms/silences.h"

namespace causeway::alarms {

// The oldest cleared alarms are left out if a document cannot hold them.
[[nodiscard]] std::string text_of(const Book& book);
[[nodiscard]] std::string text_of(const Sight& sight);
// What cannot be read is left out.
[[nodiscard]] Book book_of(std::string_view text);
// nullopt: the node has not said what it sees.
[[nodiscard]] std::optional<Sight> sight_of(std::string_view text);

// The body of GET /v1/alarms. `note` says why the book is not the replicated one; empty: it is.
[[nodiscard]] std::string listing_of(const Book& book, const std::string& note,
                                     const Clearing& clearing = {}, const Silences& silences = {});
[[nodiscard]] std::string metrics_of(const Book& book, bool replicated,
                                     const Silences& silences = {});
// An announcement for every change that the book still has, in order.
[[nodiscard]] std::vector<node::AlarmAnnouncement> announcements_of(const Book& book,
                                                                    const Silences& silences = {});

}  // namespace causeway::alarms
