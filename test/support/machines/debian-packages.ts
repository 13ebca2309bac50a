/** Unpacks packages of any Debian release, without installing them. */
import { execa } from 'execa';

const UNPACK = `set -e
. bin/lib/debian.sh
private_apt "$0" "$1"
download_packages "$0" "\${@:2}"
unpack_packages "$0" "$0"/debs/*.deb`;

export const ZOOKEEPER_3_4 = ['bullseye', 'libzookeeper-java', 'libslf4j-java', 'liblog4j1.2-java'];

export async function unpackPackages(folder: string, [release = '', ...packages]: readonly string[]): Promise<void> {
  await execa('bash', ['-c', UNPACK, folder, release, ...packages], { cwd: new URL('../../..', import.meta.url) });
}
