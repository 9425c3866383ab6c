// What users and read filters leave in the log and in the store.
#include <string>
#include <vector>

#include "core/message/event.h"
#include "core/message/peer.h"
#include "core/message/session_queues.h"
#include "core/state/table/rows.h"
#include "test/formats/samples.h"

namespace causeway::formats {

void add_user_samples(std::vector<Sample>& all) {
    Open open;
    open.client_id = "c";
    open.opener = {"p/ann", "filter", 300, true, true};
    all.push_back(command_sample("users/open", open));
    all.push_back(command_sample("users/readable", Readable{300, "filter"}));
    PeerItem item;
    item.kind = PeerItemKind::kGroup;
    item.filter = "$share/g/#";
    item.topic = "t";
    item.passed = "\2\3";
    all.push_back(record_sample("users/passed_item", item));
    all.push_back(record_sample("users/row", state::SessionUserRow{"p/ann", "filter", 300}));
    open.opener.incarnation = 300;
    open.opener.takes_commands = true;
    all.push_back(command_sample("users/open.incarnation", open));
    all.push_back(record_sample("users/owner", state::SessionDeviceRow{"p/ann", 300, true}));
    open.opener.identity = 0x0102030405060708;
    open.opener.named_id = true;
    all.push_back(command_sample("users/open.identity", open));
    all.push_back(
        record_sample("users/login.device", state::SessionLoginRow{"ann", "::1", "p/ann"}));
    Event event;
    event.device = "p/ann";
    all.push_back(record_sample("users/event.device", event));
    SessionQueues resumed;
    resumed.shared.push_back({"$share/g/t", 1});
    all.push_back(record_sample("users/resumed.shared", resumed));
    PeerItem deleted;
    deleted.kind = PeerItemKind::kDeviceDeleted;
    deleted.body = "p/ann";
    all.push_back(record_sample("users/deleted_item", deleted));
}

}  // namespace causeway::formats
