// Runs SeenReports on a loop. A registered device is noted when its connection begins and ends, and
// once an hour in between, which bounds the error that a crash of this node leaves. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/io/loop.h"
#include "core/io/timer.h"
#include "core/message/submitter.h"
#include "gateway/access/history/history.h"
#include "gateway/access/identity/memberships.h"
#include "gateway/access/transport/slots.h"
#include "gateway/devices/server/seen_reports.h"

namespace causeway::net {

class Connection;

class SeenFeed {
public:
    // `loop` must outlive this object. After stop(), `finished` is called whenever the last
    // report has been answered or dropped.
    SeenFeed(io::Loop& loop, std::string node_name, std::uint64_t random, io::Task finished);
    // Call once, before the loop runs.
    void attach(Submitter& submitter, const transport::Slots<Connection>& connections,
                identity::Memberships& memberships);

    // Effect: notes that the connection's device is connected now, and with which certificate. Does
    // nothing for a client without a record. Only a connection that `begins` replaces a stored
    // certificate, so one that lingers does not undo a renewal.
    void note(Connection& connection, bool begins = false);
    // The same for a sub-device.
    void note(std::string_view device_key);
    // Effect: the set of the device that the note names will keep it, if that has a record. Only a
    // refusal counts without a login.
    void keep(const history::Note& note, std::uint32_t count = 1);
    // The same for a note about this connection, which may be known to have no record.
    void keep(Connection& connection, const history::Note& note, std::uint32_t count = 1);
    // For results with SeenReports::kSlot. `code` is nullopt if the result was lost.
    void on_result(const CommandTag& tag, std::optional<ResultCode> code);
    // Effect: reports leave without pauses from now on, because the loop is about to end.
    void stop();

    [[nodiscard]] const SeenReports& reports() const { return reports_; }

private:
    // Notes the connections in one of kSweepParts parts of the slots.
    void sweep();
    void schedule();
    [[nodiscard]] bool sets_store_certificates() const;

    static constexpr std::size_t kSweepParts = 720;
    static constexpr std::uint64_t kSweepEveryMs = 3'600'000 / kSweepParts;

    io::Loop& loop_;
    std::string node_name_;
    std::string details_;  // of the event at hand
    io::Task finished_;
    const transport::Slots<Connection>* connections_ = nullptr;
    identity::Memberships* memberships_ = nullptr;
    SeenReports reports_;
    std::size_t sweep_part_ = 0;
    io::Timer send_timer_;
    io::Timer sweep_timer_;
};

}  // namespace causeway::net
