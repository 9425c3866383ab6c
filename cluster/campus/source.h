// Serves the requests that concern this node's own replicas. They come from the coordinator of this
// campus or of the other one. Deterministic; core loop.
#pragma once

#include <map>
#include <memory>

#include "cluster/campus/ports.h"

namespace causeway::campus {

struct TableCopyReader;

class LocalReplicaServer {
public:
    explicit LocalReplicaServer(const CampusContext& context) : context_(context) {}

    // Handles a request for which Request::is_for_coordinator() is false.
    void handle_request(const Request& request, AnswerCallback answered);
    // Closes idle table copies, because an open snapshot keeps the store from freeing space.
    void tick();

private:
    struct OutgoingTableCopy {
        Index index;
        MonoMs expires_at = 0;
        std::shared_ptr<TableCopyReader> reader;  // used on the reader's thread only
    };

    [[nodiscard]] bool has_log_of_era(std::uint64_t era) const;
    void read_entries(const Request& request, AnswerCallback answered);
    void open_table_copy(const Request& request, AnswerCallback answered);
    void read_table_chunk(const Request& request, AnswerCallback answered);
    void close_table_copy(GroupId set);
    void hold_or_release_apply(const Request& request, AnswerCallback answered);
    void propose_coordinator_order(const Request& request, AnswerCallback answered);
    void read_tail_page(const Request& asked, AnswerCallback answered);

    const CampusContext& context_;
    std::map<GroupId, OutgoingTableCopy> outgoing_table_copies_;
};

}  // namespace causeway::campus
