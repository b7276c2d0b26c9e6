name: Release gate
on: pull_request
permissions: {contents: read, pull-requests: write}
concurrency: podium-${{ github.event.number }}
jobs:
  what-if:
    runs-on: ubuntu-latest
    defaults: {run: {shell: bash}}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v7
        with: {python-version: "3.15"}
      - run: pipx install --python python3.15 "git+$PODIUM_URL"
        env: {PODIUM_URL: "${{ vars.PODIUM_URL }}"}
      - name: Simulate the release
        env: {CONFIG: "${{ secrets.KUBECONFIG }}", KUBECONFIG: "${{ runner.temp }}/kubeconfig"}
        run: |
          (umask 077; printf '%s\n' "$CONFIG" > "$KUBECONFIG")
          helm upgrade --install shop ./chart -n shop --dry-run=server |
            podium what-if apply --manifest - --server-dry-run -o markdown > what-if.md
      - name: Post or update the comment
        if: ${{ !cancelled() }}
        env: {GH_TOKEN: "${{ github.token }}", PR: "${{ github.event.number }}"}
        run: |
          [ -s what-if.md ] || echo 'The release gate did not run. See its log.' > what-if.md
          { echo '<!-- podium -->'; head -c 60000 what-if.md; } > comment.md
          api="repos/$GITHUB_REPOSITORY/issues"
          own='.[] | select(.user.login == "github-actions[bot]" and (.body | startswith("<!-- podium -->"))) | .id'
          id=$(gh api --paginate "$api/$PR/comments" --jq "$own" | tail -n 1)
          if [ -n "$id" ]; then
            gh api --silent -X PATCH "$api/comments/$id" -F body=@comment.md
          else
            gh api --silent "$api/$PR/comments" -F body=@comment.md
          fi
