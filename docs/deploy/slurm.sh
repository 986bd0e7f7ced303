#!/bin/sh
# Runs explore or compare as a Slurm array job. Each task writes one shard file to FOLDER.
#
#   sbatch docs/deploy/slurm.sh FOLDER explore SCENARIO [OPTION]...
#   sbatch docs/deploy/slurm.sh FOLDER compare [OPTION]...
#
#SBATCH --job-name=locklab
#SBATCH --array=1-8
#SBATCH --cpus-per-task=2
#SBATCH --mem=4G
#SBATCH --time=1-00:00:00
#SBATCH --requeue
set -eu

# The size of the full array, even when resubmitting only some tasks.
shards=${SHARDS:-8}

folder=$1
command=$2
shift 2
mkdir -p "$folder"

# Match the limits to the allocation above. compare uses all CPUs of the task by default.
case $command in
    explore) set -- "$@" --timeout 80000s --memory 3GB --threads "${SLURM_CPUS_PER_TASK:-1}" ;;
    compare) ;;
    *) echo "slurm.sh: expected explore or compare, got $command" >&2; exit 2 ;;
esac

exec locklab "$command" "$@" --shard "$SLURM_ARRAY_TASK_ID/$shards" --output "$folder/$SLURM_ARRAY_TASK_ID.json"
