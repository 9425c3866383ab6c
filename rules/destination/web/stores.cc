#include "rules/destination/web/stores.h"
namespace causeway::rules {
std::unique_ptr<Destination> make_influxdb(const DestinationOptions&) { return nullptr; }
std::unique_ptr<Destination> make_s3(const DestinationOptions&) { return nullptr; }
}  // namespace causeway::rules
