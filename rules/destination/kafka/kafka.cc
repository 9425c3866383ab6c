#include "rules/destination/kafka/kafka.h"
namespace causeway::rules {
std::unique_ptr<Destination> make_kafka(const DestinationOptions&) { return nullptr; }
}  // namespace causeway::rules
