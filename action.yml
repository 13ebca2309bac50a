name: Install zkd
description: Installs the archive of a zkd release, and puts zkd on the PATH of the later steps.

inputs:
  from:
    description: The URL or folder with the files of a release. The default is the release of this action's version.
    default: ''

runs:
  using: composite
  steps:
    - shell: sh
      env:
        FROM: ${{ inputs.from }}
        REPOSITORY: ${{ github.server_url }}/${{ github.action_repository }}
      run: |
        version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' "$GITHUB_ACTION_PATH/package.json")
        from=${FROM:-$REPOSITORY/releases/download/v$version}
        prefix=$RUNNER_TEMP/zkd
        PATH=$prefix/bin:$PATH sh "$GITHUB_ACTION_PATH/bin/install.sh" --from "$from" --prefix "$prefix"
        echo "$prefix/bin" >>"$GITHUB_PATH"
