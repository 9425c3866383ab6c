#include "cluster/campus/messages.h"

#include "cluster/campus/message_fields.h"
#include "cluster/control/archives.h"

namespace causeway::campus {

std::string encode(const Request& request) { return control::encode_tagged(request); }
std::string encode(const Heartbeat& heartbeat) { return control::encode_tagged(heartbeat); }
std::string encode(const Status& status) { return control::encode_tagged(status); }
std::string encode(const Piece& piece) { return control::encode_tagged(piece); }
std::string encode(const HoldOrOrderReply& replicas) { return control::encode_tagged(replicas); }
std::string encode(const Tail& tail) { return control::encode_tagged(tail); }
bool decode(std::string_view bytes, Request& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Heartbeat& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Status& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, Piece& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, HoldOrOrderReply& out) {
    return control::read_tagged(bytes, out);
}
bool decode(std::string_view bytes, Tail& out) { return control::read_tagged(bytes, out); }

}  // namespace causeway::campus
