// Describes the progress of a pull in the same words as zkd, whose code is not built yet when the set-up starts.

/**
 * @typedef {object} PullEvent
 * @property {string} [id]
 * @property {string} [status]
 * @property {{ current?: number, total?: number } | null} [progressDetail]
 */

/**
 * @typedef {object} Layer
 * @property {number} downloadedBytes
 * @property {number | null} totalBytes Null until the download starts, and if the registry does not state it.
 * @property {boolean} isDownloaded
 */

const AFTER_DOWNLOAD = ['Extracting', 'Download complete', 'Already exists', 'Pull complete'];

export class PullProgress {
  /** @type {Map<string, Layer>} */
  #layers = new Map();

  /**
   * Records an event of the engine.
   * @param {PullEvent} event
   */
  add({ id = '', status = '', progressDetail }) {
    const layer = this.#layers.get(id);
    if (status === 'Pulling fs layer' || status === 'Downloading') {
      const downloadedBytes = progressDetail?.current ?? 0;
      const total = progressDetail?.total ?? 0;
      this.#layers.set(id, { downloadedBytes, totalBytes: total > 0 ? total : null, isDownloaded: false });
    } else if (layer && AFTER_DOWNLOAD.includes(status)) {
      const bytes = layer.totalBytes ?? layer.downloadedBytes;
      this.#layers.set(id, { downloadedBytes: bytes, totalBytes: bytes, isDownloaded: true });
    }
  }

  /** Returns the progress as a text, or undefined before the first byte. It has a total only if all sizes are known. */
  describe() {
    const layers = [...this.#layers.values()];
    const downloadedBytes = layers.reduce((sum, layer) => sum + layer.downloadedBytes, 0);
    if (downloadedBytes === 0) return undefined;
    const downloaded = formatSize(downloadedBytes);
    if (layers.every((layer) => layer.isDownloaded)) return `${downloaded} downloaded, extracting`;
    if (layers.some((layer) => layer.totalBytes === null)) return `${downloaded} downloaded`;
    const totalBytes = layers.reduce((sum, layer) => sum + (layer.totalBytes ?? 0), 0);
    return `${downloaded} of ${formatSize(totalBytes)} downloaded`;
  }
}

/** @param {number} bytes */
function formatSize(bytes) {
  const megabytes = bytes / 1024 ** 2;
  if (megabytes < 0.1) return `${Math.ceil(bytes / 1024)} KB`;
  return `${Number(megabytes.toFixed(megabytes < 10 ? 1 : 0))} MB`;
}
