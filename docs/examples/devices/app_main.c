// An ESP32 under ESP-IDF 5 that reports a temperature and logs its commands.
// Put it in the place of main/app_main.c in a copy of ESP-IDF's example protocols/mqtt/ssl, and name your
// network with `idf.py menuconfig`.
#include <stdio.h>

#include "esp_event.h"
#include "esp_log.h"
#include "esp_netif.h"
#include "freertos/FreeRTOS.h"
#include "freertos/task.h"
#include "mqtt_client.h"
#include "nvs_flash.h"
#include "protocol_examples_common.h"

#define HUB "mqtts://hub.example.com:8883"  // a DNS name that is in the hub's certificate
#define USER "dev1"
#define PASSWORD "cwp_..."
#define KEY "devices/" USER

static const char TAG[] = "device";
static const char HUB_CA[] =
    "-----BEGIN CERTIFICATE-----\n"
    "the lines of the hub's certs/ca.crt\n"
    "-----END CERTIFICATE-----\n";

static double read_temperature(void) { return 21.5; }  // Your sensor goes here.

static void on_event(void *context, esp_event_base_t base, int32_t id, void *data) {
    esp_mqtt_event_handle_t event = data;
    if (id == MQTT_EVENT_CONNECTED) {
        esp_mqtt_client_subscribe(event->client, KEY "/down/#", 1);
    } else if (id == MQTT_EVENT_PUBLISHED) {
        ESP_LOGI(TAG, "the hub has reading %d on its disk", event->msg_id);
    } else if (id == MQTT_EVENT_DATA) {
        ESP_LOGI(TAG, "command %.*s %.*s", event->topic_len, event->topic, event->data_len, event->data);
    } else if (id == MQTT_EVENT_ERROR) {
        ESP_LOGW(TAG, "error of kind %d, return code %d", event->error_handle->error_type,
                 event->error_handle->connect_return_code);
    }
}

void app_main(void) {
    ESP_ERROR_CHECK(nvs_flash_init());
    ESP_ERROR_CHECK(esp_netif_init());
    ESP_ERROR_CHECK(esp_event_loop_create_default());
    ESP_ERROR_CHECK(example_connect());

    const esp_mqtt_client_config_t config = {
        .broker.address.uri = HUB,
        .broker.verification.certificate = HUB_CA,
        .credentials.client_id = KEY,
        .credentials.username = USER,
        .credentials.authentication.password = PASSWORD,
        // The hub keeps the commands that come while the device is away.
        .session.disable_clean_session = true,
    };
    esp_mqtt_client_handle_t client = esp_mqtt_client_init(&config);
    ESP_ERROR_CHECK(esp_mqtt_client_register_event(client, MQTT_EVENT_ANY, on_event, NULL));
    ESP_ERROR_CHECK(esp_mqtt_client_start(client));  // It connects again by itself.

    for (;;) {
        char reading[32];
        snprintf(reading, sizeof reading, "{\"temp\":%.1f}", read_temperature());
        // The client repeats it until the PUBACK comes, or CONFIG_MQTT_OUTBOX_EXPIRED_TIMEOUT_MS has passed.
        if (esp_mqtt_client_enqueue(client, KEY "/up", reading, 0, 1, 0, true) < 0) {
            ESP_LOGW(TAG, "there is no room for the reading");
        }
        vTaskDelay(pdMS_TO_TICKS(5000));
    }
}
