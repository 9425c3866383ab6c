#include "gateway/program/serve/rules/destinations.h"

#include "core/base/check.h"
#include "gateway/routing/bridge/outgoing.h"
#include "rules/destination/kafka/kafka.h"
#include "rules/destination/sql/databases.h"
#include "rules/destination/web/stores.h"

namespace causeway::root {

std::unique_ptr<rules::Destination> make_destination(const rules::DestinationOptions& options) {
    const auto make = options.kind == "postgres"   ? rules::make_postgres
                      : options.kind == "mysql"    ? rules::make_mysql
                      : options.kind == "kafka"    ? rules::make_kafka
                      : options.kind == "mqtt"     ? bridge::make_outgoing
                      : options.kind == "influxdb" ? rules::make_influxdb
                      : options.kind == "s3"       ? rules::make_s3
                                                   : nullptr;
    CW_CHECK(make != nullptr, "no such kind of sink: " + options.kind);
    return make(options);
}

}  // namespace causeway::root
