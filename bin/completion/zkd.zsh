#compdef zkd
# Completion of zkd for zsh. Load it with: eval "$(zkd completion zsh)", or save it as _zkd in a folder of $fpath.
# zkd computes the candidates. Neither they nor any text from an engine or from ZooKeeper is ever evaluated.
_zkd() {
  local -a request lines candidates leaves parents names
  local line
  # Pass the words before the cursor, which may be none, and the part of the current word that is before the cursor.
  request=("${(@)words[2,CURRENT-1]}" "$QIPREFIX$PREFIX")
  # Without a match, zsh calls this function again for each matcher and completer. A server that does not respond would
  # delay each of these calls, so they use the last reply.
  typeset -g _zkd_request _zkd_reply _zkd_replied_at
  if [[ $_zkd_request != "$HISTNO ${(j: :)request}" ]] || (( SECONDS - _zkd_replied_at > 1 )); then
    _zkd_reply=$(command zkd completion candidates --shell=zsh -- "${request[@]}" 2>/dev/null </dev/null)
    _zkd_request="$HISTNO ${(j: :)request}"
    _zkd_replied_at=$SECONDS
  fi
  lines=("${(@f)_zkd_reply}")
  case $lines[1] in
    files | folders)
      if [[ $PREFIX == --*=* ]]; then compset -P '*='; fi
      if [[ $lines[1] == folders ]]; then _files -/; else _files; fi
      ;;
    znodes)
      for line in "${(@)lines[2,-1]%$'\t'}"; do
        if [[ $line == */ ]]; then parents+=("${line%/}"); else leaves+=("$line"); fi
      done
      names=("${(@)^parents##*/}/")
      compadd -d names -q -S / -a parents
      names=("${(@)leaves##*/}")
      compadd -d names -a leaves
      (( $#lines > 1 ))
      ;;
    words)
      for line in "${(@)lines[2,-1]}"; do candidates+=("${${line%%$'\t'*}//:/\\:}:${line#*$'\t'}"); done
      _describe -t zkd 'zkd' candidates
      ;;
  esac
}
if [[ $funcstack[1] == _zkd ]]; then
  _zkd "$@"
elif (( $+functions[compdef] )); then
  compdef _zkd zkd
else
  print -u2 'zkd: load its completion after compinit: autoload -U compinit && compinit'
fi
