#include "rules/destination/sql/databases.h"
namespace causeway::rules {
std::unique_ptr<Destination> make_postgres(const DestinationOptions&) { return nullptr; }
std::unique_ptr<Destination> make_mysql(const DestinationOptions&) { return nullptr; }
}  // namespace causeway::rules
