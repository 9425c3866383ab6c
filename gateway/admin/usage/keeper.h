// Reads what the owners hold in all sets, turns their quotas into allowances, and deletes the
// quotas of products and tokens that are gone. Only the leader of the control group does so: every
// second while there are quotas or allowances, and whenever the alarms look. Admin loop, which must
// not run after this object has ended.
#pragma once

#include <memory>
#include <string>

#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/admin/api/nodes/set_link.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/admin/usage/summary.h"

namespace causeway::usage {

class Keeper {
public:
    // `sets` is the client of the API. Null: there is none, and the keeper makes its own. The
    // directory must have begun to watch the documents. Destroy this after the node has stopped.
    Keeper(io::Loop& loop, node::Node& node, const registry::Directory& directory, SetClient* sets);
    ~Keeper();
    Keeper(const Keeper&) = delete;
    Keeper& operator=(const Keeper&) = delete;

    // For the alarms. Effect: begins the next read. Returns what the last one has found.
    const alarms::UsageState& look(bool in_charge);
    [[nodiscard]] const std::string& metrics() const { return metrics_; }
    [[nodiscard]] SetClient& sets() { return *sets_; }

private:
    void on_documents();
    void tick();
    void read();
    void take(const Views& views);
    void delete_strays();
    void keep_ticking(bool wanted);

    io::Loop& loop_;
    node::Node& node_;
    const registry::Directory& directory_;
    std::unique_ptr<api::SetLink> own_link_;
    SetClient* sets_;
    io::Timer timer_;
    Quotas quotas_;
    Owners changed_;  // since the last whole read
    bool asking_ = false;
    bool reading_ = false;
    bool looked_ = false;  // the alarms want new figures
    MonoMs next_look_at_ = 0;
    std::size_t deleting_ = 0;
    alarms::UsageState state_;
    std::string metrics_;
};

}  // namespace causeway::usage
