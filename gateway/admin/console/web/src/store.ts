import { useLayoutEffect, useState } from "preact/hooks";

/** A value that outlives the components that show it. */
export class Store<T> {
  private readonly listeners = new Set<() => void>();

  constructor(public value: T) {}

  set(value: T): void {
    if (value === this.value) return;
    this.value = value;
    for (const listener of this.listeners) listener();
  }

  listen(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }
}

export function useStore<T>(store: Store<T>): T {
  const [, setShown] = useState(store.value);
  useLayoutEffect(() => {
    setShown(store.value);
    return store.listen(() => setShown(store.value));
  }, [store]);
  return store.value;
}
