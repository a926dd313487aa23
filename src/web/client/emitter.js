// SPDX-License-Identifier: MIT
// Named events. A listener may do anything to a document, even cause more events. So listeners run only after the call
// that caused an event has finished, and they all get events in the order in which they happened. If a listener throws,
// the error is reported as uncaught, and the other listeners still run.

let depth = 0; // of nested hold() calls
const waiting = new Set(); // emitters with undelivered events

/**
 * Calls `call` and returns its result. Events that it emits are delivered after it has finished.
 * @template T
 * @param {() => T} call
 */
export function hold(call) {
  depth++;
  try {
    return call();
  } finally {
    if (--depth === 0) for (const emitter of waiting) emitter.notify();
  }
}

/**
 * Like hold(), but after a delay. Returns a function that cancels the call.
 * @param {number} ms
 * @param {() => void} call
 */
export function holdLater(ms, call) {
  const timer = setTimeout(() => hold(call), ms);
  return () => clearTimeout(timer);
}

/** Vue wraps no object that has a type tag of its own. Its proxies could not reach private fields. */
export class Unwrapped {
  /** @internal */
  get [Symbol.toStringTag]() {
    return "Weft";
  }
}

/** @template Events */
export class Emitter extends Unwrapped {
  #listeners = new Map();
  #events = []; // { event, value, listeners }; listeners: for a change, those registered when it happened
  #notifying = false;

  /**
   * Calls `listener` for each event of this name. Returns a function that removes the listener.
   * @template {keyof Events} Name
   * @param {Name} event
   * @param {(value: Events[Name]) => void} listener
   * @returns {() => void}
   */
  on(event, listener) {
    if (!this.#listeners.has(event)) this.#listeners.set(event, new Set());
    this.#listeners.get(event).add(listener);
    return () => this.off(event, listener);
  }

  /**
   * @template {keyof Events} Name
   * @param {Name} event
   * @param {(value: Events[Name]) => void} listener
   */
  off(event, listener) {
    this.#listeners.get(event)?.delete(listener);
  }

  /**
   * A listener added by another listener starts from the current text, so it must not get changes that are queued.
   * @internal
   * @template {keyof Events} Name
   * @param {Name} event
   * @param {Events[Name]} [value]
   */
  emit(event, value) {
    this.#events.push({ event, value, listeners: event === "change" ? this.#of(event) : null });
    waiting.add(this);
    hold(() => {});
  }

  /**
   * Whether an event may still be delivered.
   * @internal
   * @type {(event: keyof Events) => boolean}
   */
  shouldNotify() {
    return true;
  }

  /** @internal */
  notify() {
    waiting.delete(this);
    if (this.#notifying) return; // called from a listener: the running loop delivers its event
    this.#notifying = true;
    for (let next; (next = this.#events.shift()) !== undefined;) this.#notify(next);
    this.#notifying = false;
  }

  #of(event) {
    return [...(this.#listeners.get(event) ?? [])];
  }

  #notify({ event, value, listeners }) {
    for (const listener of listeners ?? this.#of(event)) {
      if (!this.#listeners.get(event).has(listener) || !this.shouldNotify(event)) continue;
      try {
        listener(value);
      } catch (error) {
        queueMicrotask(() => {
          throw error;
        });
      }
    }
  }
}
