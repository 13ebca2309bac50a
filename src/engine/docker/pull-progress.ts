/**
 * Adds up the messages that an engine sends for each layer during a pull. Pure. Docker, with either image store, and
 * podman send the same statuses, except that podman does not report the extraction.
 */
import type { PullProgress } from '../engine.js';

/** One line of the response to `POST /images/create`. */
export interface PullMessage {
  readonly id?: string;
  readonly status?: string;
  readonly progressDetail?: { readonly current?: number; readonly total?: number } | null;
  readonly error?: string;
  readonly errorDetail?: { readonly message?: string };
}

interface Layer {
  readonly downloadedBytes: number;
  /** The size of the layer. Null until the download starts, or if the registry does not report it. */
  readonly totalBytes: number | null;
  readonly isDownloaded: boolean;
}

export class PullTracker {
  readonly #layers = new Map<string, Layer>();

  /** Records a message, and returns the progress of the whole pull. */
  add({ id = '', status, progressDetail }: PullMessage): PullProgress {
    switch (status) {
      case 'Pulling fs layer':
        this.#layers.set(id, { downloadedBytes: 0, totalBytes: null, isDownloaded: false });
        break;
      case 'Downloading': {
        const { current = 0, total = 0 } = progressDetail ?? {};
        this.#layers.set(id, { downloadedBytes: current, totalBytes: total > 0 ? total : null, isDownloaded: false });
        break;
      }
      // The counts in "Extracting" are ignored, because they are not download progress. The containerd image store even
      // reports seconds there.
      case 'Extracting':
      case 'Download complete':
      case 'Already exists':
      case 'Pull complete':
        this.#complete(id);
        break;
      default:
        break;
    }
    return this.#sum();
  }

  #complete(id: string): void {
    const layer = this.#layers.get(id);
    if (!layer) return;
    const bytes = layer.totalBytes ?? layer.downloadedBytes;
    this.#layers.set(id, { downloadedBytes: bytes, totalBytes: bytes, isDownloaded: true });
  }

  #sum(): PullProgress {
    const layers = [...this.#layers.values()];
    const isTotalKnown = layers.length > 0 && layers.every(({ totalBytes }) => totalBytes !== null);
    return {
      downloadedBytes: layers.reduce((sum, layer) => sum + layer.downloadedBytes, 0),
      totalBytes: isTotalKnown ? layers.reduce((sum, layer) => sum + (layer.totalBytes ?? 0), 0) : null,
      isDownloaded: layers.length > 0 && layers.every(({ isDownloaded }) => isDownloaded),
    };
  }
}
