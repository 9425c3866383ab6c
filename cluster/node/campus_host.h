// Runs cluster/campus on the core loop, and implements its ports.
#pragma once

#include <memory>
#include <string>

#include "cluster/campus/campus.h"
#include "cluster/node/campus_link.h"
#include "cluster/node/control_host.h"

namespace causeway::node {

class CampusHost final : public campus::Ports {
public:
    // All arguments must outlive this object.
    CampusHost(DataDirectory& data, io::Loop& loop, ControlHost& host, Lanes& lanes);

    // Answers the other nodes, and opens the link if one is configured.
    OpenResult open();
    // Call after the core loop has ended, and before the store is closed.
    void stop() { reader_thread_.stop(); }
    [[nodiscard]] campus::Campus& campus() { return campus_; }
    // Returns the link to the other campus, or null if none is configured.
    [[nodiscard]] CampusLink* link() { return campus_link_.get(); }

    void call_other_campus(const campus::Request& request,
                           campus::AnswerCallback answered) override;
    void read_set_state(GroupId set, StateRead reading, campus::AnswerCallback answered) override;
    void run_on_reader_thread(ReaderTask work, campus::AnswerCallback answered) override;
    std::unique_ptr<state::SnapshotReader> open_table_snapshot(GroupId set) override;
    [[nodiscard]] std::string missing_sealing_keys(const control::Model& other) const override;
    void log_line(const std::string& line) override { data_directory_.log_line("campus: " + line); }

private:
    DataDirectory& data_directory_;
    io::Loop& core_loop_;
    ControlHost& control_host_;
    Lanes& lanes_;
    std::unique_ptr<CampusLink> campus_link_;
    WorkerThread reader_thread_{"campus-reader"};
    campus::Campus campus_;
    campus::CallbackGuard callback_guard_;  // A request may be answered while the node shuts down.
};

}  // namespace causeway::node
