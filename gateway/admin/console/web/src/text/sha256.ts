// SHA-256 (FIPS 180-4) of data that comes in pieces. The browser's own digest needs all the data at once, and a
// page that came by HTTPS.

const PRIMES: number[] = [];
for (let n = 2; PRIMES.length < 64; n++) if (PRIMES.every((prime) => n % prime)) PRIMES.push(n);

const fractionOf = (root: number) => (root % 1) * 2 ** 32;
const ROUND_CONSTANTS = Int32Array.from(PRIMES, (prime) => fractionOf(Math.cbrt(prime)));
const rotated = (word: number, bits: number) => (word >>> bits) | (word << (32 - bits));

export class Sha256 {
  private readonly state = new DataView(new ArrayBuffer(32));
  private readonly schedule = new DataView(new ArrayBuffer(256));
  private size = 0;
  private rest = new Uint8Array(0);

  constructor() {
    PRIMES.slice(0, 8).forEach((prime, at) => this.state.setInt32(4 * at, fractionOf(Math.sqrt(prime))));
  }

  /** Every piece but the last must have a multiple of 64 bytes. */
  add(piece: ArrayBuffer): void {
    const view = new DataView(piece);
    let at = 0;
    for (; at + 64 <= piece.byteLength; at += 64) this.compress(view, at);
    this.rest = new Uint8Array(piece.slice(at));
    this.size += piece.byteLength;
  }

  /** Returns the digest in hexadecimal. Nothing may be added afterwards. */
  finish(): string {
    const padded = new Uint8Array(this.rest.length < 56 ? 64 : 128);
    padded.set([...this.rest, 0x80]);
    new DataView(padded.buffer).setBigUint64(padded.length - 8, BigInt(this.size) * 8n);
    this.add(padded.buffer);
    return [...new Uint8Array(this.state.buffer)].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  }

  private compress(data: DataView, at: number) {
    const { state, schedule } = this;
    let [a, b, c, d] = [state.getInt32(0), state.getInt32(4), state.getInt32(8), state.getInt32(12)];
    let [e, f, g, h] = [state.getInt32(16), state.getInt32(20), state.getInt32(24), state.getInt32(28)];
    for (let round = 0; round < 64; round++) {
      let word;
      if (round < 16) word = data.getInt32(at + 4 * round);
      else {
        const far = schedule.getInt32(4 * (round - 15));
        const near = schedule.getInt32(4 * (round - 2));
        word = schedule.getInt32(4 * (round - 16)) + schedule.getInt32(4 * (round - 7));
        word += rotated(far, 7) ^ rotated(far, 18) ^ (far >>> 3);
        word = (word + (rotated(near, 17) ^ rotated(near, 19) ^ (near >>> 10))) | 0;
      }
      schedule.setInt32(4 * round, word);
      const choice = (rotated(e, 6) ^ rotated(e, 11) ^ rotated(e, 25)) + ((e & f) ^ (~e & g));
      const first = (h + choice + (ROUND_CONSTANTS[round] ?? 0) + word) | 0;
      const second = (rotated(a, 2) ^ rotated(a, 13) ^ rotated(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
      h = g;
      g = f;
      f = e;
      e = (d + first) | 0;
      d = c;
      c = b;
      b = a;
      a = (first + second) | 0;
    }
    [a, b, c, d, e, f, g, h].forEach((word, index) => state.setInt32(4 * index, state.getInt32(4 * index) + word));
  }
}
