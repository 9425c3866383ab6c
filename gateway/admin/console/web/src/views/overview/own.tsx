// The first view of somebody with a scope: their devices, alarms and queues.
import { useWatch } from "../../hub/hooks";
import { type Scope, session } from "../../hub/session";
import { count, number } from "../../text/format";
import { Facts, Loaded, Notice, View } from "../../ui";
import type { AlarmList } from "../alarms";
import type { DevicePage } from "../devices/model";
import { LongestQueues, linked } from "./overview";

export function OwnOverview({ scope }: { scope: Scope }) {
  const counted = useWatch<DevicePage>("/v1/devices?count=true");
  const alarms = useWatch<AlarmList>("/v1/alarms").data?.alarms;
  const products = scope.products.join(", ");
  return (
    <View title="Overview">
      <p class="muted">
        You see the devices of {products}
        {scope.tag && ` that have the tag ${scope.tag}`}.
      </p>
      <Notice tone="good">{alarms?.length === 0 && "No alarm is raised."}</Notice>
      <Notice tone="warn">
        {!!alarms?.length && <a href="#/alarms">{count(alarms.length, "alarm")}: see what to do.</a>}
      </Notice>
      <Loaded from={counted}>
        {({ counts = [], examined, next }) => {
          const sum = (what: "all" | "online" | "disabled") => counts.reduce((all, one) => all + one[what], 0);
          return (
            <>
              <Notice>
                {next && `These figures are of the first ${number(examined ?? 0)} devices. Devices counts all of them.`}
              </Notice>
              <Facts
                look="tiles"
                of={{
                  Devices: linked("Devices", sum("all"), "#/devices"),
                  Online: linked("Online", sum("online"), "#/devices?online=true"),
                  Offline: linked("Offline", sum("all") - sum("online"), "#/devices?online=false"),
                  Disabled: linked("Disabled", sum("disabled"), "#/devices?enabled=false"),
                }}
              />
            </>
          );
        }}
      </Loaded>
      {!!session.value?.queues.length && <LongestQueues />}
    </View>
  );
}
