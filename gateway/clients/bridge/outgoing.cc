#include "gateway/clients/bridge/outgoing.h"
namespace causeway::bridge {
std::unique_ptr<rules::Destination> make_outgoing(const rules::DestinationOptions&) {
    return nullptr;
}
}  // namespace causeway::bridge
