// Actions of other products for databases, brokers and stores: the sinks that they become, and what
// those get of a message.
#include <string>

#include "test/rules/convert/converted.h"

namespace causeway::rules::sink_actions_test {
namespace {

using enum Dialect;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kReading =
    R"({"topic": "t/1", "qos": 1, "timestamp": 1700000000123,
        "payload": {"t": 5, "n": 2, "site": "it's", "at": 1700000000}})";

// Each secret of the inputs has "hush" in it.
struct WithSink : Converted {
    WithSink(Dialect dialect, const std::string& input) : Converted(dialect, input) {
        EXPECT_THAT(made.file + notes, Not(HasSubstr("hush")));
    }
    [[nodiscard]] std::string outputs() const { return run(kReading, true); }
    // The JSON of the sink from behind its queue of dead letters.
    [[nodiscard]] std::string sink(const std::string& id) const {
        const std::string head = R"("dead_letter": ")" + id + R"(-dead", )";
        const std::size_t at = made.file.find(head);
        return at == std::string::npos
                   ? made.file
                   : made.file.substr(at, made.file.find("},\n", at) - at).substr(head.size());
    }
};

// EMQX's action and connector "a" of that kind, and a rule that calls it.
std::string emqx(const std::string& kind, const std::string& connector,
                 const std::string& parameters) {
    return "connectors." + kind + ".a {\n" + connector + "\n}\nactions." + kind +
           ".a { connector = a, resource_opts.batch_size = 100, parameters {\n" + parameters +
           "\n} }\n" + R"(rule_engine.rules.r { sql = "SELECT * FROM 't/#'", actions = [")" + kind +
           ":a\"] }\n";
}

std::string insert(const std::string& kind, const std::string& sql) {
    return emqx(kind, R"(server = "db:15", database = plant, username = hub, password = hush)",
                R"(sql = """)" + sql + R"( """)");
}

std::string points(const std::string& syntax, const std::string& precision = "ms") {
    return emqx("influxdb",
                "server = db, parameters { influxdb_type = influxdb_api_v2, org = works, "
                "bucket = heat, token = hush }",
                "precision = " + precision + R"(, write_syntax = """)" + syntax + R"( """)");
}

TEST(ConvertSinks, AnInsertBecomesATableAndColumns) {
    for (const std::string kind : {"pgsql", "timescale", "matrix"}) {
        const WithSink one(kEmqx, insert(kind, R"(INSERT INTO Works."Heat"(Unit, "T", at, said, f)
            VALUES (${clientid}, ${payload.t} :: double precision,
                    TO_TIMESTAMP((${timestamp} :: bigint) / 1000.0), 'a, (''${payload.site}''', TRUE)
            RETURNING id;)"));
        EXPECT_EQ(one.sink("a"),
                  R"("host": "db", "port": 15, "database": "plant", "user": "hub", "password": )"
                  R"({"env": "CAUSEWAY_SINK_A_PASSWORD"}, "schema": "works", "table": "Heat")");
        EXPECT_THAT(one.outputs(),
                    HasSubstr(R"("action":"postgres","sink":"a","body":{"unit":"test-client",)"
                              R"("T":5,"at":1700000000123,"said":"a, ('it's'","f":true}})"));
        EXPECT_THAT(one.notes, HasSubstr("check: the table Heat needs the column delivery_id"));
        EXPECT_TRUE(one.made.complete()) << one.notes;
    }
    const WithSink mysql(kEmqx, insert("mysql", R"(insert into `other`.Heat (a, b, c, d, e, `f`)
        values(FROM_UNIXTIME(${payload.at}), NOW(3), DEFAULT, -1.5, null, ${payload.none}))"));
    EXPECT_THAT(mysql.sink("a"), AllOf(HasSubstr(R"("database": "other")"),
                                       HasSubstr(R"("table": "Heat")"), Not(HasSubstr("schema"))));
    EXPECT_EQ(mysql.run(kReading),
              R"({"a":1700000000000,"b":1700000000123,"d":-1.5,"e":null,"f":null})");
}

TEST(ConvertSinks, AColumnGetsEmqxsWordForAnEvent) {
    const WithSink one(
        kEmqx, insert("mysql", "INSERT INTO t(a, b) VALUES (${event}, ${clientid})") +
                   R"(rule_engine.rules.r.sql = "SELECT * FROM '$events/client_connected'")");
    EXPECT_EQ(one.run(R"({"event": "$events/client/connected", "clientid": "d"})"),
              R"({"a":"client.connected","b":"d"})");
    EXPECT_TRUE(one.made.complete()) << one.notes;
}

TEST(ConvertSinks, WhatIsNoPlainInsertWaitsInAQueue) {
    for (const std::string sql :
         {"UPDATE t SET a = ${qos}", "INSERT INTO t VALUES (${qos})",
          "INSERT INTO t(a) VALUES (1) ON CONFLICT (a) DO UPDATE SET a = 2",
          "INSERT INTO t(a) VALUES (1), (2)", "INSERT INTO t(a, b) VALUES (1)",
          "INSERT INTO t_${qos}(a) VALUES (1)", "INSERT INTO t(a) VALUES ('1)",
          "INSERT INTO t(a) VALUES (", "INSERT INTO t(a) VALUES (lower(${topic}))",
          "INSERT INTO t(a) VALUES (1); DELETE FROM t"}) {
        const WithSink one(kEmqx, insert("pgsql", sql));
        EXPECT_THAT(one.outputs(), HasSubstr(R"("action":"queue","name":"a")")) << sql;
        EXPECT_THAT(one.notes, HasSubstr("cannot: a sink only inserts one row")) << sql;
        EXPECT_TRUE(one.set->sinks().empty());
    }
}

TEST(ConvertSinks, KafkaKeepsItsLoginKeyAndHeaders) {
    const WithSink one(kEmqx, emqx("kafka_producer", R"(bootstrap_hosts = "k1:9093, k2"
        authentication { mechanism = scram_sha_512, username = hub, password = "file:///run/kafka" }
        ssl { enable = true, verify = verify_peer, cacertfile = ca.pem })",
                                   R"(topic = heat, compression = snappy, required_acks = all_isr
        kafka_ext_headers = [{ kafka_ext_header_key = site, kafka_ext_header_value = "${payload.site}" }]
        message { value = "${.payload.t}", timestamp = "${.timestamp}" })"));
    EXPECT_EQ(one.sink("a"),
              R"("brokers": ["k1:9093", "k2:9092"], "compression": "snappy", "tls": {"ca_file": )"
              R"("ca.pem"}, "sasl": "scram-sha-512", "user": "hub", "password": {"file": )"
              R"("/run/kafka"}, "topic": "heat")");
    EXPECT_THAT(one.outputs(), HasSubstr(R"("action":"kafka","sink":"a","key":"test-client",)"
                                         R"("headers":{"site":"it's"},"body":5})"));
    EXPECT_TRUE(one.made.complete()) << one.notes;

    const WithSink azure(kEmqx,
                         emqx("azure_event_hub_producer",
                              R"(bootstrap_hosts = "e:9093", authentication.password = hush)",
                              R"(topic = "t-${payload.n}")"));
    EXPECT_THAT(azure.sink("a"),
                HasSubstr(R"("tls": {}, "sasl": "plain", "user": "$ConnectionString")"));
    EXPECT_THAT(azure.outputs(), HasSubstr(R"("topic":"t-2")"));
}

TEST(ConvertSinks, WriteSyntaxBecomesPoints) {
    const WithSink one(kEmqx, points(R"(my\ heat,site=${payload.site},k=a\,b )"
                                     R"(t=${payload.t},n=${payload.n}i,on=t,s="a, b=c" ${timestamp}
                                        count n=1i)"));
    EXPECT_EQ(one.sink("a"),
              R"("url": "http://db:8086", "bucket": "heat", "org": "works", "token": {"env": )"
              R"("CAUSEWAY_SINK_A_TOKEN"}, "delivery_id": false, "integers": ["n"])");
    EXPECT_THAT(
        one.outputs(),
        AllOf(HasSubstr(R"("measurement":"my heat","time":"1700000000123","tags":{"site":)"
                        R"("it's","k":"a,b"},"body":{"t":5,"n":2,"on":true,"s":"a, b=c"}})"),
              HasSubstr(R"("measurement":"count","body":{"n":1}})")));
    EXPECT_TRUE(one.made.complete()) << one.notes;
    EXPECT_THAT(WithSink(kEmqx, points("m t=1 ${payload.at}", "s")).outputs(),
                HasSubstr(R"("time":"1700000000000")"));
    EXPECT_THAT(WithSink(kEmqx, points("m t=1 ${timestamp}", "us")).outputs(),
                HasSubstr(R"("time":"1700000000.123")"));
    EXPECT_EQ(WithSink(kEmqx, points("m t=1 ${payload.none}", "s")).run(kReading), R"({"t":1})");
}

TEST(ConvertSinks, ABridgeSendsAndReceives) {
    const std::string connector = R"(server = "far:8883", proto_ver = v5, clientid_prefix = edge
        username = hub, password = hush, ssl { enable = true, verify = verify_none })";
    const WithSink out(kEmqx,
                       emqx("mqtt", connector,
                            R"(topic = "up/${topic}", retain = true, payload = "${payload.t}")"));
    EXPECT_EQ(
        out.sink("a"),
        R"("host": "far", "port": 8883, "tls": {"verify": false}, "client_id": "edge-a", )"
        R"("protocol": "5.0", "user": "hub", "password": {"env": "CAUSEWAY_SINK_A_PASSWORD"})");
    EXPECT_THAT(out.outputs(),
                HasSubstr(R"("topic":"up/t/1","qos":"1","retain":"true","body":5})"));
    EXPECT_TRUE(out.made.complete()) << out.notes;

    const WithSink in(kEmqx, "connectors.mqtt.c {" + connector + R"hocon(}
        sources.mqtt.s { connector = c, parameters { topic = "$share/g/f/#", qos = 2 } }
        sources.mqtt.unread { connector = c, parameters.topic = other }
        rule_engine.rules.r { sql = "SELECT * FROM \"$bridges/mqtt:s\" WHERE topic != 'f/2'"
          actions = [{ function = republish, args.topic = "sub/${topic}" }] })hocon");
    EXPECT_THAT(
        in.sink("s-source"),
        HasSubstr(R"("in": [{"filter": "f/#", "local_prefix": "bridges/s/", "qos_max": 2}])"));
    EXPECT_THAT(in.run(R"({"topic": "bridges/s/f/1", "payload": 1})", true),
                HasSubstr(R"("topic":"sub/f/1")"));
    EXPECT_EQ(in.run(R"({"topic": "bridges/s/f/2", "payload": 1})"), "");
    EXPECT_THAT(in.notes, HasSubstr("no rule reads $bridges/mqtt:unread"));
    EXPECT_TRUE(in.made.complete()) << in.notes;
}

TEST(ConvertSinks, TheLocalTopicsOfABridgeBecomeRules) {
    const WithSink one(kEmqx, R"(bridges.mqtt.b { server = far
        egress { local.topic = "t/#", remote { topic = "up/${topic}", qos = "${qos}", payload = "${payload.t}" } }
        ingress { remote { topic = "down/#", qos = 1 }, local { topic = "got/${topic}", payload = "${payload}" } } })");
    EXPECT_THAT(one.outputs(), HasSubstr(R"("sink":"b","topic":"up/t/1","qos":"1")"));
    EXPECT_THAT(one.run(R"({"topic": "bridges/b/down/1", "payload": 1})", true),
                HasSubstr(R"("action":"republish","topic":"got/down/1")"));
    EXPECT_THAT(one.sink("b-source"), HasSubstr(R"("filter": "down/#")"));
    EXPECT_TRUE(one.made.complete()) << one.notes;
}

TEST(ConvertSinks, S3KeepsTheFoldersOfTheKey) {
    const WithSink one(kEmqx, emqx("s3", R"(host = "s3.eu-west-1.amazonaws.com", port = 443
        access_key_id = hush1, secret_access_key = hush2, access_method = vhost)",
                                   R"(bucket = heat, content = "${payload.t}"
        key = "raw/${clientid}/${timestamp}/x.json")"));
    EXPECT_EQ(
        one.sink("a"),
        R"("url": "https://s3.eu-west-1.amazonaws.com:443", "region": "eu-west-1", "bucket": )"
        R"("heat", "addressing": "virtual", "access_key": {"env": "CAUSEWAY_SINK_A_ACCESS_KEY"}, )"
        R"("secret_key": {"env": "CAUSEWAY_SINK_A_SECRET_KEY"})");
    EXPECT_THAT(one.outputs(), HasSubstr(R"("folder":"raw/test-client","body":{"content":5}})"));

    for (const auto& [items, key, made] :
         {std::tuple("t", "${topic()}/${timestamp()}", R"("folder":"t/1","body":{"t":5}})"),
          std::tuple("t", "${topic(2)}/${parse_time('yy/MM', timestamp())}/a",
                     R"("folder":"1","body":{"content":{"t":5}}})"),
          std::tuple("*", "a.json", R"("sink":"r-s3-1","body":{"content":{"t":5,)")}) {
        const WithSink aws(kAws, std::string(R"({"sql": "SELECT )") + items +
                                     R"( FROM 't/#'", "actions": [{"s3": {"roleArn": "r",
                                     "bucketName": "heat", "key": ")" +
                                     key + "\"}}]}");
        EXPECT_THAT(aws.outputs(), HasSubstr(made));
        EXPECT_THAT(aws.notes, AllOf(HasSubstr("does not say the url"),
                                     HasSubstr("differs: an object holds many outputs")));
    }
}

TEST(ConvertSinks, TheCloudsGetSinksAndAreAskedWhatTheyDoNotSay) {
    const WithSink aws(kAws, R"tf(resource "aws_iot_topic_rule" "r" {
        sql = "SELECT t FROM 't/#'"
        kafka {
          topic = "heat"
          key = "$${topic(2)}"
          header {
            key = "site"
            value = "$${site}"
          }
          client_properties = {
            "bootstrap.servers" = module.kafka.brokers
            "security.protocol" = "SASL_SSL"
            "sasl.mechanism" = "SCRAM-SHA-512"
            "sasl.scram.username" = "$${get_secret('hush', 'SecretString', 'user', 'role')}"
            "sasl.scram.password" = "hush"
          }
        }
      })tf");
    EXPECT_EQ(
        aws.sink("r-kafka-1"),
        R"("brokers": ["unknown.invalid:9092"], "tls": {}, "sasl": "scram-sha-512", "user": )"
        R"("unknown", "password": {"env": "CAUSEWAY_SINK_R_KAFKA_1_PASSWORD"}, "topic": "heat")");
    EXPECT_THAT(aws.outputs(), HasSubstr(R"("key":"1","headers":{"site":"it's"},"body":{"t":5}})"));
    EXPECT_THAT(aws.notes, HasSubstr("check: the input does not say the brokers"));

    const WithSink tencent(kTencent, R"({"Sql": "SELECT t FROM 't/#'", "Actions": [
      {"ckafka": {"instance": {"id": "i"}, "topic": {"id": "x", "name": "d"}, "region": "gz"}},
      {"mysql": {"instanceid": "i", "username": "hub", "userpwd": "hush", "dbname": "plant",
                 "tablename": "heat", "fieldpairs": [{"field": "celsius", "value": "${t}"}]}}]})");
    EXPECT_THAT(tencent.sink("r-kafka-1"), HasSubstr(R"("topic": "d")"));
    EXPECT_THAT(tencent.sink("r-mysql-2"), HasSubstr(R"("database": "plant", "user": "hub")"));
    EXPECT_THAT(tencent.run(kReading), R"({"t":5} ; {"celsius":5})");
    EXPECT_THAT(tencent.notes, HasSubstr("without Tencent's envelope"));
}

TEST(ConvertSinks, VersionFourHasResources) {
    const WithSink one(kEmqx,
                       R"j({"rules": [{"id": "r", "rawsql": "SELECT * FROM 't/#'", "actions": [
        {"name": "data_to_mysql", "args": {"$resource": "m", "sql": "insert into t(q) values (${qos})"}},
        {"name": "data_to_kafka", "args": {"$resource": "k", "topic": "heat", "key": "topic",
                                           "payload_tmpl": "${payload.t}"}}]}],
      "resources": [{"id": "m", "config": {"server": "db:3306", "database": "d", "user": "hub",
                                           "password": "hush", "ssl": true, "verify": true}},
                    {"id": "k", "config": {"servers": "k:9092", "ssl": false}}]})j");
    EXPECT_THAT(one.sink("r-mysql-1"), HasSubstr(R"("host": "db", "port": 3306, "tls": {})"));
    EXPECT_THAT(one.outputs(), AllOf(HasSubstr(R"("body":{"q":1})"), HasSubstr(R"("key":"t/1")")));
    EXPECT_TRUE(one.made.complete()) << one.notes;
}

TEST(ConvertSinks, ActionsOfOneNameGetASinkEach) {
    const WithSink one(kEmqx, insert("pgsql", "INSERT INTO t(a) VALUES (1)") +
                                  insert("mysql", "INSERT INTO t(a) VALUES (2)") +
                                  R"(rule_engine.rules.r.actions = ["pgsql:a", "mysql:a"])");
    EXPECT_THAT(one.outputs(), AllOf(HasSubstr(R"("sink":"a-pgsql","body":{"a":1})"),
                                     HasSubstr(R"("sink":"a-mysql","body":{"a":2})")));
}

TEST(ConvertSinks, ReportsWhatIsLost) {
    const std::string hosts = "bootstrap_hosts = k\n";
    expect_reported({
        {kEmqx, insert("pgsql", "INSERT INTO t(a, b) VALUES (1, ${qos} + 1)"),
         "computes the column b"},
        {kEmqx, insert("mysql", "INSERT IGNORE INTO t(a) VALUES (1)"), "is not passed over"},
        {kEmqx, insert("pgsql", "INSERT INTO t(a) VALUES (1) ON CONFLICT DO NOTHING"),
         "is not passed over"},
        {kEmqx, points("m ${payload.site}=1,t=1"), "the name ${payload.site} cannot come"},
        {kEmqx, points("m t=1 ${payload.at}0", "ns"), "select it in milliseconds"},
        {kEmqx, points("m"), "the write_syntax is not understood"},
        {kEmqx, emqx("kafka", hosts + "authentication.kerberos_keytab_file = hush", ""),
         "only PLAIN and SCRAM"},
        {kEmqx, emqx("kafka", hosts, R"(kafka_headers = "${pub_props}")"), "'kafka_headers'"},
        {kEmqx, emqx("kafka", hosts, R"(message.timestamp = "${payload.at}")"),
         "'timestamp' of the record"},
        {kEmqx, emqx("kafka", hosts + "ssl { enable = true, password = hush }", ""),
         "'password' of the ssl"},
        {kEmqx, emqx("mqtt", R"(server = "mqtt://a:hush@far", static_clientids = [hush])", ""),
         "'static_clientids'"},
        {kEmqx, R"(SELECT * FROM "$bridges/mqtt:a")", "lacks the topic of the source a"},
        {kEmqx, R"({"sql": "SELECT qos FROM t", "actions": ["mysql:a"]})",
         "lacks the settings of the mysql action"},
    });
}

}  // namespace
}  // namespace causeway::rules::sink_actions_test
