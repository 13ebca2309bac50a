# Completion of zkd for bash 3.2 and newer. Load it with: source <(zkd completion bash)
# zkd computes the candidates. Neither they nor any text from an engine is ever evaluated.
_zkd() {
  local rest=${COMP_LINE:0:COMP_POINT} stripped word tail prefix kind value index
  local words=()
  # readline splits words at "=" and ":". Join the parts that have no space between them.
  for ((index = 0; index <= COMP_CWORD; index++)); do
    stripped=${rest#"${rest%%[![:space:]]*}"}
    word=${COMP_WORDS[index]}
    # Use only the part of the current word that is before the cursor.
    if ((index == COMP_CWORD)); then word=$stripped; fi
    if ((index > 0)) && [[ $rest == "$stripped" ]]; then
      words[${#words[@]} - 1]+=$word
    else
      words+=("$word")
    fi
    rest=${stripped#"$word"}
  done
  # readline replaces only the part after the last "=" or ":".
  tail=$word
  if [[ $tail =~ ^[=:]+$ ]]; then tail=''; fi
  prefix=${words[${#words[@]} - 1]%"$tail"}
  COMPREPLY=()
  {
    IFS= read -r kind
    while IFS= read -r value; do
      value=${value%%$'\t'*}
      COMPREPLY+=("${value#"$prefix"}")
    done
  } < <(command zkd completion candidates -- "${words[@]:1}" 2>/dev/null </dev/null)
  case $kind in files) kind=-f ;; folders) kind=-d ;; *) return 0 ;; esac
  compopt -o filenames 2>/dev/null
  while IFS= read -r value; do COMPREPLY+=("$value"); done < <(compgen "$kind" -- "$tail")
}
complete -F _zkd zkd
