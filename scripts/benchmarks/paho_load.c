// A load generator that shares no code with Causeway: publishers on Eclipse Paho's C client, in a
// closed loop under MQTT 3.1.1. paho.py builds and runs it.
//
//   paho_load URI PUBLISHERS QOS INFLIGHT PAYLOAD_BYTES WARMUP_S DURATION_S
//
// It prints one line of JSON, or ends with status 1 at the first failure. A message is done at its
// PUBACK, or at QoS 0 when it is written to the socket. Callbacks run on Paho's two threads.
#include <MQTTAsync.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { kWaitUsMax = 1000000, kPatienceS = 30, kInflightMax = 65535 };

// The place of one message that is under way.
struct Slot {
    MQTTAsync client;
    char topic[32];
    double sent_s;
};

static int qos, payload_bytes;
static char* payload;
static atomic_bool measuring, ending;
static atomic_long pending, sent, measured;
static atomic_long waits[kWaitUsMax + 1];  // by microseconds; the last has all longer ones too

static double now_s(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void sleep_s(double seconds) {
    const struct timespec span = {(time_t)seconds, (long)(seconds * 1e9) % 1000000000};
    nanosleep(&span, NULL);
}

static void require(bool holds, const char* otherwise) {
    if (!holds) {
        fprintf(stderr, "paho_load: %s\n", otherwise);
        _exit(1);
    }
}

static void require_success(int code) {
    if (code != MQTTASYNC_SUCCESS) {
        const char* text = MQTTAsync_strerror(code);
        require(false, text != NULL ? text : "Paho has failed");
    }
}

static void wait_for_pending(const char* otherwise) {
    const double end_s = now_s() + kPatienceS;
    while (pending > 0) {
        require(now_s() < end_s, otherwise);
        sleep_s(0.001);
    }
}

static void on_failure(void*, MQTTAsync_failureData* failure) {
    require(false, failure != NULL && failure->message != NULL ? failure->message : "refused");
}

static void on_lost(void*, char*) { require(false, "a connection was lost"); }

static void on_answer(void*, MQTTAsync_successData*) { --pending; }

static void publish(struct Slot* slot);

static void on_done(void* context, MQTTAsync_successData*) {
    struct Slot* slot = context;
    if (measuring) {
        const long wait_us = (long)((now_s() - slot->sent_s) * 1e6);
        ++waits[wait_us < kWaitUsMax ? wait_us : kWaitUsMax];
        ++measured;
    }
    if (ending) {
        --pending;
    } else {
        publish(slot);
    }
}

static void publish(struct Slot* slot) {
    MQTTAsync_responseOptions options = MQTTAsync_responseOptions_initializer;
    options.onSuccess = on_done;
    options.onFailure = on_failure;
    options.context = slot;
    slot->sent_s = now_s();
    ++sent;
    require_success(
        MQTTAsync_send(slot->client, slot->topic, payload_bytes, payload, qos, 0, &options));
}

static MQTTAsync connect_client(const char* uri, int number) {
    char id[32];
    snprintf(id, sizeof(id), "paho/%d", number);
    MQTTAsync client;
    MQTTAsync_createOptions create = MQTTAsync_createOptions_initializer;
    create.maxBufferedMessages = kInflightMax;
    require_success(
        MQTTAsync_createWithOptions(&client, uri, id, MQTTCLIENT_PERSISTENCE_NONE, NULL, &create));
    require_success(MQTTAsync_setConnectionLostCallback(client, NULL, on_lost));
    MQTTAsync_connectOptions options = MQTTAsync_connectOptions_initializer;
    options.MQTTVersion = MQTTVERSION_3_1_1;
    options.maxInflight = kInflightMax;
    options.onSuccess = on_answer;
    options.onFailure = on_failure;
    ++pending;
    require_success(MQTTAsync_connect(client, &options));
    return client;
}

static long wait_quantile_us(double share) {
    long wait_us = 0;
    for (long seen = waits[0]; (double)seen < share * (double)measured && wait_us < kWaitUsMax;) {
        seen += waits[++wait_us];
    }
    return wait_us;
}

int main(int count, char** words) {
    require(count == 8, "give URI PUBLISHERS QOS INFLIGHT PAYLOAD_BYTES WARMUP_S DURATION_S");
    const int publishers = atoi(words[2]), inflight = atoi(words[4]);
    qos = atoi(words[3]);
    payload_bytes = atoi(words[5]);
    payload = calloc((size_t)payload_bytes + 1, 1);
    struct Slot* slots = calloc((size_t)publishers * (size_t)inflight, sizeof(struct Slot));
    require(payload != NULL && slots != NULL, "out of memory");
    for (int number = 0; number < publishers; ++number) {
        struct Slot slot = {.client = connect_client(words[1], number)};
        snprintf(slot.topic, sizeof(slot.topic), "bench/%d/up", number);
        for (int place = 0; place < inflight; ++place) {
            slots[place * publishers + number] = slot;
        }
    }
    wait_for_pending("not every client got a CONNACK");

    pending = publishers * inflight;
    for (int index = 0; index < publishers * inflight; ++index) {
        publish(&slots[index]);
    }
    sleep_s(atof(words[6]));
    const double began_s = now_s();
    measuring = true;
    sleep_s(atof(words[7]));
    measuring = false;
    const double took_s = now_s() - began_s;
    ending = true;
    wait_for_pending("not every message was answered");

    printf("{\"sent\": %ld, \"per_s\": %.1f, \"p50_us\": %ld, \"p99_us\": %ld, \"cpu_s\": %.3f}\n",
           (long)sent, (double)measured / took_s, wait_quantile_us(0.5), wait_quantile_us(0.99),
           (double)clock() / CLOCKS_PER_SEC);
    fflush(stdout);
    _exit(0);  // Paho's threads still run, so nothing may be torn down under them.
}
