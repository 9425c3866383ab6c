import { useLayoutEffect, useState } from "preact/hooks";
import { want } from "./stream";

export interface LiveMessage {
  topic: string;
  payload: string;
  encoding: string;
  bytes: number;
  truncated: boolean;
  retain: boolean;
  time_ms: number;
}

export interface Subscription {
  listening?: boolean;
  problem?: string;
}

/** Hands `take` the messages on a topic filter, unless that is empty. */
export function useSubscription(filter: string, retained: boolean, take: (message: LiveMessage) => void): Subscription {
  const [state, setState] = useState<Subscription>({});
  const [latest] = useState({ take });
  latest.take = take;
  useLayoutEffect(() => {
    setState({});
    if (!filter) return;
    let begun = false;
    return want({
      query: () => ({ subscribe: filter, retained: Number(retained && !begun) }),
      refused: (problem) => setState({ problem }),
      broken: () => setState({ problem: "Not listening, because the node does not answer. The console keeps trying." }),
      on: {
        subscribed: () => {
          setState({
            listening: true,
            problem: begun ? "The subscription was interrupted, so messages may be missing." : "",
          });
          begun = true;
        },
        message: (message: LiveMessage) => latest.take(message),
        dropped: ({ reason }: { reason: string }) =>
          setState({ listening: true, problem: `Messages are missing here: ${reason}` }),
      },
    });
  }, [filter, retained]);
  return state;
}
