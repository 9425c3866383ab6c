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

    // Effect: answers the other nodes, and opens the link if one is configured.
    OpenResult open();
    // Call after the core loop has ended, and before the store is closed.
    void stop() { reader_.stop(); }
    [[nodiscard]] campus::Campus& campus() { return campus_; }
    // Returns the link to the other campus, or null if none is configured.
    [[nodiscard]] CampusLink* link() { return link_.get(); }

    void call_other_campus(const campus::Request& request, campus::Answered answered) override;
    void read_set_state(GroupId set, Reading reading, campus::Answered answered) override;
    void run_on_reader(Work work, campus::Answered answered) override;
    std::unique_ptr<state::SnapshotReader> open_table(GroupId set) override;
    [[nodiscard]] std::string missing_sealing_keys(const control::Model& other) const override;
    void note(const std::string& line) override { data_.log_line("campus: " + line); }

private:
    DataDirectory& data_;
    io::Loop& loop_;
    ControlHost& host_;
    Lanes& lanes_;
    std::unique_ptr<CampusLink> link_;
    Worker reader_{"campus-reader"};
    campus::Campus campus_;
    campus::CallbackGuard guard_;  // A request may be answered while the node shuts down.
};

}  // namespace causeway::node
