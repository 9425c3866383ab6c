// What audiences and the backlogs of shared subscriptions store and send, from level 22 on.
#include <memory>
#include <string>
#include <vector>

#include "core/message/peer.h"
#include "core/state/table/item.h"
#include "core/state/table/rows.h"
#include "core/state/table/session.h"
#include "test/formats/samples.h"

namespace causeway::formats {

void add_audience_samples(std::vector<Sample>& all) {
    all.push_back(record_sample(
        "audiences/audience",
        state::AudienceRow{"filters", 3, {300, 9000}, {200, 6000}, {5, 150}, 7, 8, true, false}));
    all.push_back(record_sample("audiences/member", state::AudienceMemberRow{300, {5, 150}}));
    all.push_back(record_sample("audiences/log", state::AudienceLogRow{300, "item"}));
    state::Item range;
    range.range = {300, 6, 295, 8850, 1000};
    all.push_back(record_sample("audiences/range", range));
    all.push_back({"audiences/session_in_flight",
                   [](std::string& out) {
                       state::Session session;
                       session.inbox = std::make_unique<state::Inbox>();
                       session.inbox->read_at_s = 1000;
                       session.inbox->in_flight = {{9, 300, 210, 1, false, true, true, 200, 2, 7}};
                       encode(session, out);
                   },
                   [](const SharedBytes& bytes, std::string* again) {
                       state::Session read;
                       const bool sound = decode(bytes.view(), read);
                       if (sound && again != nullptr) {
                           encode(read, *again);
                       }
                       return sound;
                   }});
    all.push_back(record_sample("audiences/shared_backlog",
                                state::SharedBacklogRow{{{300, 5, 4}, {301, 0, 0}}, true}));
    PeerItem item;
    item.kind = PeerItemKind::kPresenceAsk;
    item.filter = "$share/g/#";
    all.push_back(record_sample("audiences/presence_ask", item));
    item.kind = PeerItemKind::kPresence;
    item.presence = {1, 2, 3, 300, true};
    all.push_back(record_sample("audiences/presence_room", item));
}

}  // namespace causeway::formats
