import { useEffect } from "preact/hooks";
import { Store, useStore } from "../store";
import { Notice, View } from "../ui";
import type * as Later from "./later";

const bundle = new Store<typeof Later | "failed" | null>(null);

/** Stands for a view of later.ts. The bundle's name has its hash, so a node of another version does not have it. */
export const fetched = (name: keyof typeof Later) =>
  function Fetched() {
    const views = useStore(bundle);
    useEffect(() => {
      import("./later").then(
        (all) => bundle.set(all),
        () => bundle.set("failed"),
      );
    }, []);
    if (views === "failed") {
      return (
        <View title={name} actions={<button onClick={() => location.reload()}>Load the page again</button>}>
          <Notice tone="bad">This view could not be fetched. The node did not answer, or has been upgraded.</Notice>
        </View>
      );
    }
    const Component = views?.[name];
    return Component ? (
      <Component />
    ) : (
      <p class="empty" aria-busy="true">
        Loading…
      </p>
    );
  };
