/**
 * A model of bitnami/zookeeper with ZOO_ENABLE_AUTH. It has the folders, the user and the main settings of that image,
 * and none of the folders or variables of the official one, but runs the ZooKeeper under test.
 */
import { execa } from 'execa';
import { docker, IMAGE, type Ensembles } from '../scenario.js';
import { LAYOUTS } from './kubernetes/layouts.js';

const { user, dataDir, configFile, claim } = LAYOUTS.bitnami;
const HOME = '/opt/bitnami/zookeeper';
const JAAS_FILE = `${HOME}/conf/zoo_jaas.conf`;

export const BITNAMI_VOLUME_PATH = claim.mountPath;
/** The model has this folder, so that a volume for ZOO_DATA_LOG_DIR is writable. */
export const BITNAMI_LOG_PATH = '/bitnami/datalog';

const REARRANGE = `set -e
mkdir -p /opt/bitnami ${dataDir} ${BITNAMI_LOG_PATH}
mv /apache-zookeeper-*-bin ${HOME}
rm -r ${HOME}/conf
mv /conf ${HOME}/conf
mkdir ${HOME}/logs
rm /docker-entrypoint.sh
printf %s "$1" >/run.sh
chown -R root:root ${HOME} /bitnami
chmod -R g+rwX ${HOME}/conf ${HOME}/logs /bitnami`;

/** Like Bitnami's script, it writes the configuration at the first start, and lets only its user read the logins. */
const RUN = `set -e
if [ ! -f ${configFile} ]; then
  printf '%s\\n' dataDir=${dataDir} clientPort=2181 tickTime=2000 initLimit=10 syncLimit=5 admin.enableServer=false \\
    '4lw.commands.whitelist=srvr, mntr' requireClientAuthScheme=sasl \\
    authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider >${configFile}
  if [ -n "$ZOO_DATA_LOG_DIR" ]; then echo "dataLogDir=$ZOO_DATA_LOG_DIR" >>${configFile}; fi
  module='org.apache.zookeeper.server.auth.DigestLoginModule required'
  cat >${JAAS_FILE} <<END
Client { $module username="$ZOO_CLIENT_USER" password="$ZOO_CLIENT_PASSWORD"; };
Server { $module user_$ZOO_SERVER_USERS="$ZOO_SERVER_PASSWORDS"; };
END
  chmod 400 ${JAAS_FILE}
  echo 1 >${dataDir}/myid
fi
export JVMFLAGS="-Xmx64m -Dzookeeper.fips-mode=false -Djava.security.auth.login.config=${JAAS_FILE}"
exec zkServer.sh start-foreground`;

/** Builds the image for the current test file. An import drops the volumes and variables of the original. */
export async function buildBitnamiModel(ensembles: Ensembles): Promise<string> {
  const name = ensembles.name();
  const container = `${name}-model`;
  const image = `zkdtest/bitnami:${name}`;
  const settings = [
    `ENV BITNAMI_APP_NAME=zookeeper PATH=${HOME}/bin:/usr/local/bin:/usr/bin:/bin:/opt/java/openjdk/bin`,
    `USER ${user}`,
    'EXPOSE 2181 2888 3888 8080',
    'CMD ["bash", "/run.sh"]',
  ];
  await docker('run', '--name', container, '--entrypoint', 'bash', IMAGE, '-c', REARRANGE, 'bash', RUN);
  const changes = settings.flatMap((setting) => ['--change', setting]);
  await execa('docker', ['export', container], { buffer: false }).pipe('docker', ['import', ...changes, '-', image]);
  await docker('rm', '--volumes', container);
  ensembles.defer(() => docker('rmi', image));
  return image;
}
