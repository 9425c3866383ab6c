// What a change leaves as it is, and what the audit log has of it.
#include "gateway/admin/api/documents/changes.h"

#include <gtest/gtest.h>

#include "core/message/command.h"
#include "gateway/admin/api/devices/register_api.h"

namespace causeway::api {
namespace {

TEST(Changes, WhatIsNotSaidOfCredentialsStays) {
    auth::Device held;
    held.secrets = {{"secret", 0}};
    held.passwords = {{"hash", 5}};
    held.certificates = {{"print", 0}};
    Json body = Json::parse(R"({"tags": {"hall": "7"}, "passwords": [], "secrets": 1,
                                "key": "pump/p7", "revision": 7})");
    take_device_body(body);
    EXPECT_EQ(body, Json::parse(R"({"tags": {"hall": "7"}, "passwords": []})"));
    auth::Device device;
    keep_unnamed(held, body, device);
    EXPECT_EQ(device.secrets, held.secrets);
    EXPECT_EQ(device.certificates, held.certificates);
    EXPECT_TRUE(device.passwords.empty()) << "an empty list takes them away";
}

TEST(Changes, TheRevisionThatWasReadIsTheOneExpected) {
    io::HttpRequest request;
    const Json read = Json::parse(R"({"revision": 5})");
    EXPECT_EQ(expected_of(request, read), 5U);
    EXPECT_EQ(expected_of(request, Json::object()), kAnyRevision);
    EXPECT_EQ(expected_of(request, Json::parse(R"({"revision": "5"})")), std::nullopt);
    request.query = "revision=7";
    EXPECT_EQ(expected_of(request, read), 7U) << "what is asked for goes first";
    request.query = "revision=x";
    EXPECT_EQ(expected_of(request, read), std::nullopt);
}

// Whoever reads behind the newest change must not put back what that took away.
TEST(Changes, NothingIsKeptOfWhatIsOlderThanExpected) {
    EXPECT_EQ(revision_to_replace(6, 5), std::nullopt);
    EXPECT_EQ(revision_to_replace(6, 0), std::nullopt) << "deleted, or not heard of yet";
    EXPECT_EQ(revision_to_replace(6, 6), 6U);
    EXPECT_EQ(revision_to_replace(6, 7), 6U)
        << "refused where it is stored, unless nothing would change";
    EXPECT_EQ(revision_to_replace(kAnyRevision, 5), 5U);
    EXPECT_EQ(revision_to_replace(kAnyRevision, 0), 0U) << "only if there is none";
}

TEST(Changes, ADeviceThatWasReadCanBeSentBack) {
    auth::Device device;
    device.product = "pump";
    device.name = "p7";
    device.secrets = {{"a-secret-of-16-bytes", 0}};
    device.certificates = {{std::string(64, 'a'), 9}};
    Json body = Json::parse(auth::to_json(device, auth::Secrets::kHidden));
    take_device_body(body);
    auto back = auth::parse_device(body.dump());
    ASSERT_TRUE(back) << back.error().message;
    keep_unnamed(device, body, *back);
    EXPECT_EQ(*back, device);
}

TEST(Changes, AProductThatWasReadCanBeSentBack) {
    Json body = Json::parse(R"({"name": "p", "revision": 3,
                                "registration": {"enabled": true, "secrets": 2}})");
    take_product_body(body);
    EXPECT_EQ(body, Json::parse(R"({"name": "p", "registration": {"enabled": true}})"));
    for (const char* odd : {R"({"registration": 7})", R"({"registration": {"secrets": ["x"]}})"}) {
        Json other = Json::parse(odd);
        take_product_body(other);
        EXPECT_EQ(other, Json::parse(odd));
    }
}

TEST(Changes, AreNamedWithoutSecrets) {
    const Json before = Json::parse(
        R"({"enabled": true, "secrets": ["old"], "subject": "CN=x", "limits": {"rate": 5, "b": 1}})");
    const Json after = Json::parse(
        R"({"enabled": false, "secrets": ["new"], "limits": {"rate": 7, "b": 1}, "tags": {"a": "b"}})");
    EXPECT_EQ(changes_of(before, after),
              "enabled=false, limits.rate=7, secrets, tags.a, subject removed");
    EXPECT_EQ(changes_of(before, before), "nothing");
    EXPECT_EQ(changes_of(Json(), after), "new");
}

// One customer has at least a /64, and would have 2^64 rates.
TEST(Registration, CountsANetworkAndNotItsAddresses) {
    EXPECT_EQ(counted_for("[2001:db8:1:2::7]:4711"), counted_for("[2001:db8:1:2:ff::9]:12"));
    EXPECT_NE(counted_for("[2001:db8:1:2::7]:4711"), counted_for("[2001:db8:1:3::7]:4711"));
    EXPECT_EQ(counted_for("192.0.2.7:1"), counted_for("[::ffff:192.0.2.7]:2"));
    EXPECT_NE(counted_for("192.0.2.7:1"), counted_for("192.0.2.8:1"));
}

}  // namespace
}  // namespace causeway::api
