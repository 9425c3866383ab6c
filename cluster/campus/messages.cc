#include "cluster/campus/messages.h"

#include "cluster/campus/message_fields.h"
#include "cluster/control/archives.h"

namespace causeway::campus {

using control::encode_tagged;
using control::read_tagged;

std::string encode(const Request& request) { return encode_tagged(request); }
std::string encode(const Heartbeat& heartbeat) { return encode_tagged(heartbeat); }
std::string encode(const Status& status) { return encode_tagged(status); }
std::string encode(const LogOrTablePiece& piece) { return encode_tagged(piece); }
std::string encode(const ReplicaProgressList& replicas) { return encode_tagged(replicas); }
std::string encode(const TailPage& tail) { return encode_tagged(tail); }
bool decode(std::string_view bytes, Request& out) { return read_tagged(bytes, out); }
bool decode(std::string_view bytes, Heartbeat& out) { return read_tagged(bytes, out); }
bool decode(std::string_view bytes, Status& out) { return read_tagged(bytes, out); }
bool decode(std::string_view bytes, LogOrTablePiece& out) { return read_tagged(bytes, out); }
bool decode(std::string_view bytes, ReplicaProgressList& out) { return read_tagged(bytes, out); }
bool decode(std::string_view bytes, TailPage& out) { return read_tagged(bytes, out); }

}  // namespace causeway::campus
