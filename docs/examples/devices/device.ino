// An ESP32 under Arduino that reports its temperature and prints its commands.
// It needs the library "MQTT" by Joel Gaehwiler, which can publish at QoS 1. PubSubClient publishes only at QoS 0.
#include <MQTT.h>
#include <WiFi.h>
#include <WiFiClientSecure.h>

const char WIFI_NAME[] = "your network";
const char WIFI_PASSWORD[] = "its password";
const char HUB[] = "hub.example.com";  // a DNS name that is in the hub's certificate
const char USER[] = "dev1";
const char PASSWORD[] = "cwp_...";
const String KEY = String("devices/") + USER;
const char HUB_CA[] = R"(-----BEGIN CERTIFICATE-----
the lines of the hub's certs/ca.crt
-----END CERTIFICATE-----
)";
const unsigned long EVERY_MS = 5000;

WiFiClientSecure tls;
MQTTClient mqtt(1024);  // the size of the largest packet
String reading;         // kept until the hub has acknowledged it
unsigned long measuredAt = 0;

void onCommand(String &topic, String &payload) { Serial.println("command " + topic + " " + payload); }

bool connectToHub() {
  if (WiFi.status() != WL_CONNECTED) {
    return false;
  }
  if (!mqtt.connect(KEY.c_str(), USER, PASSWORD)) {
    Serial.printf("not connected: error %d, return code %d\n", mqtt.lastError(), mqtt.returnCode());
    return false;
  }
  return mqtt.subscribe(KEY + "/down/#", 1);
}

void setup() {
  Serial.begin(115200);
  WiFi.begin(WIFI_NAME, WIFI_PASSWORD);
  tls.setCACert(HUB_CA);
  mqtt.begin(HUB, 8883, tls);
  mqtt.setKeepAlive(60);
  mqtt.setTimeout(5000);
  mqtt.setCleanSession(false);  // The hub keeps the commands that come while the device is away.
  mqtt.onMessage(onCommand);
}

void loop() {
  if (!mqtt.connected() && !connectToHub()) {
    delay(random(1000, 5000));  // A fleet must not return all at once.
    return;
  }
  mqtt.loop();
  if (reading.length() == 0 && millis() - measuredAt >= EVERY_MS) {
    measuredAt = millis();
    reading = "{\"temp\":" + String(temperatureRead(), 1) + "}";
  }
  // At QoS 1, publish() waits for the PUBACK, which means that the reading is on the hub's disk.
  if (reading.length() != 0 && mqtt.publish(KEY + "/up", reading, false, 1)) {
    reading = "";
  }
  delay(10);
}
