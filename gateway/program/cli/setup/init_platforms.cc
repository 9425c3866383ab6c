#include "gateway/program/cli/setup/init_platforms.h"

namespace causeway::root {
namespace {

constexpr InitPlatform kInitTencent{
    .name = "tencent",
    .schemes = R"("psk", "hmac")",
    .listener = R"("dialect": "tencent")",
    .product = R"("auth": ["psk", "hmac"],
      "dialect": "tencent", "shadows": true, "commands": true,<registration>
      "description": "Devices made for Tencent's IoT Hub, with its default topics.",
      "permissions": [
        { "effect": "allow", "action": "publish", "topics": ["<product>/${device}/event"] },
        { "effect": "allow", "action": "subscribe", "topics": ["<product>/${device}/control"] },
        { "effect": "allow", "action": "both", "topics": ["<product>/${device}/data"] },)",
    .app_topics = R"("<product>/+/control", "<product>/+/data", "<product>/$broadcast")",
    .access =
        "A device has Tencent's topics: event, control and data below <product>/NAME, and those "
        "of its services.\nAn app may read everything, and publish to control, data and "
        "<product>/$broadcast.\n",
    .import_steps = R"(
In another terminal, import the table of devices that Tencent's console has exported:

    . <env>
    causeway device import devices.csv --product <product>

docs/start/from-tencent.md says how to point the devices at this hub.)"};

constexpr InitPlatform kInitAws{
    .name = "aws",
    .schemes = R"("x509")",
    .listener = R"("product": "<product>", "pinned_certificates": true,
      "client_ca": "certs/ca.crt", "crl": "certs/ca.crl", "verify": "optional")",
    .product = R"("auth": ["x509"], "bind_client_ids": true,
      "dialect": "aws", "shadows": true, "commands": true,
      "description": "Devices made for AWS IoT Core. Put the topics of their policy here.",
      "permissions": [
        { "effect": "allow", "action": "both", "topics": ["dt/${device}/#", "cmd/${device}/#"] },)",
    .app_topics = R"("cmd/#")",
    .app_filters = R"(, "$aws/events/presence/#")",
    .access =
        "A device has its shadows and jobs, dt/NAME/# and cmd/NAME/#. Add the topics of its policy "
        "to the product.\nAn app may read their topics and presence, and publish to cmd/#.\n",
    .import_steps = R"(
In another terminal, import the things. Each is a line like
{"product": "<product>", "name": "THING", "certificates": ["CERTIFICATE_ID"]}:

    . <env>
    causeway device import things.jsonl

docs/start/from-aws.md says how to export them, and how to point them at this hub.)"};

}  // namespace

const InitPlatform* init_platform(std::string_view name) {
    for (const InitPlatform* platform : {&kInitTencent, &kInitAws}) {
        if (platform->name == name) {
            return platform;
        }
    }
    return nullptr;
}

}  // namespace causeway::root
