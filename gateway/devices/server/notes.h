// Writes what happens to a connection into the history of its loop. Loop thread.
#pragma once

#include "gateway/access/history/history.h"
#include "gateway/access/identity/refusal_log.h"
#include "gateway/devices/session/types.h"

namespace causeway::net {

class Connection;
class SeenFeed;

// The note with the time, and with who and where the client is, unless the note says so itself. It
// has views into the connection.
[[nodiscard]] history::Note completed(history::Note note, Connection& connection);

// Effect: notes the denials of one step of the session, and the end of the connection if it ends.
void note_report(const session::Effects& effects, Connection& connection, history::History& past,
                 SeenFeed& seen, identity::RefusalLog* log, MonoMs now);

}  // namespace causeway::net
