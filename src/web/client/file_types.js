// SPDX-License-Identifier: MIT
// Which files a node accepts, and which of them it serves as images.

export const FILE_BYTES_MAX = 10 << 20;

const IMAGES = {
  "image/png": /^\x89PNG\r\n\cZ\n/,
  "image/jpeg": /^\xff\xd8\xff/,
  "image/gif": /^GIF8[79]a/,
  "image/webp": /^RIFF.{4}WEBP/s,
};

/**
 * The media type of an image, by its first bytes, as a node judges it; null if it is not PNG, JPEG, GIF or WebP.
 * @param {Blob} blob
 */
export async function imageType(blob) {
  const start = String.fromCharCode(...new Uint8Array(await blob.slice(0, 12).arrayBuffer()));
  return Object.keys(IMAGES).find((type) => IMAGES[type].test(start)) ?? null;
}
